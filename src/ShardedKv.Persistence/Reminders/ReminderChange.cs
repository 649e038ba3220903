using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Changes one reminder in a transaction. Each method returns whether it changes anything.</summary>
internal sealed class ReminderChange(KvTransaction transaction, ReminderKeys keys, string name)
{
    private KvStore Store => KvStore.LinearizableOf(transaction.Store).WithoutPrefix();

    /// <summary>Pauses or resumes a whole queue.</summary>
    public static Task<bool> SetPauseAsync(KvTransaction transaction, ReminderKeys keys, bool isPaused)
    {
        byte[]? value = isPaused ? [] : null;
        transaction.Write(keys.Paused, value);
        transaction.Write(keys.PauseSignal, value);
        return Task.FromResult(true);
    }

    public async Task<bool> SetAsync(ReminderRow row)
    {
        var state = await ReadAsync(name).ConfigureAwait(false);
        var extras = await ExtrasAsync(state.Waiting is { HasExtras: true } && !state.KeepsSeries(row))
            .ConfigureAwait(false);
        return ChangeAll(extras, _ => ReminderState.None) | Change(name, present => present.Set(row));
    }

    /// <inheritdoc cref="ReminderState.Correct"/>
    public async Task<bool> CorrectAsync(ReminderRow row, bool movesTime)
    {
        await ReadAsync(name).ConfigureAwait(false);
        return Change(name, state => state.Correct(row, movesTime));
    }

    /// <param name="searches">Whether it looks for extra rows although the waiting row shows none. Stored data can have
    /// such rows of a reminder that was cancelled or replaced.</param>
    public async Task<bool> CancelAsync(bool searches = false)
    {
        var state = await ReadAsync(name).ConfigureAwait(false);
        var extras = await ExtrasAsync(searches || state.Waiting is { HasExtras: true }).ConfigureAwait(false);
        return ChangeAll([name, .. extras], _ => ReminderState.None);
    }

    /// <summary>Lets all failed occurrences wait again. It must be the transaction's only change of the reminder.
    /// </summary>
    public async Task<bool> RetryAsync()
    {
        var state = await ReadAsync(name).ConfigureAwait(false);
        var extras = await ExtrasAsync(mayExist: true).ConfigureAwait(false);
        if (state is { Waiting: { } series, Failed: { } failed } && extras.Length < OutcomeWriter.ExtrasMax)
        {
            var extra = ReminderKeys.ExtraOf(name, KvReminder.IdOf(failed));
            await ReadAsync(extra).ConfigureAwait(false);
            Change(name, _ => new(new(series) { HasExtras = true }, null));
            Change(extra, present => present with { Failed = ReminderState.AsExtra(failed) });
            extras = [.. extras, extra];
        }

        return ChangeAll([name, .. extras], present => present.Retry(state.Waiting));
    }

    /// <inheritdoc cref="ReminderState.RunNow"/>
    public async Task<bool> RunNowAsync(long now)
    {
        await ReadAsync(name).ConfigureAwait(false);
        return Change(name, state => state.RunNow(now));
    }

    public async Task<bool> AcknowledgeAsync(string occurrenceId, long now)
    {
        string[] names = [name, ReminderKeys.ExtraOf(name, occurrenceId)];
        await Task.WhenAll(names.Select(ReadAsync)).ConfigureAwait(false);
        return ChangeAll(names, state => state.Acknowledge(occurrenceId, now));
    }

    /// <returns>The names of the reminder's extra rows, which the transaction has then read.</returns>
    private async Task<string[]> ExtrasAsync(bool mayExist)
    {
        if (!mayExist)
        {
            return [];
        }

        var names = await ReminderRows.ExtrasAsync(keys, name, scan => Store.RowsAsync(scan, CancellationToken.None))
            .ConfigureAwait(false);
        await Task.WhenAll(names.Select(ReadAsync)).ConfigureAwait(false);
        return names;
    }

    private async Task<ReminderState> ReadAsync(string rowName)
    {
        // The reminders of a projection's batch are then read with one request, and not one after another.
        Key[] rows = [keys.Waiting(rowName), keys.Failed(rowName)];
        Array.ForEach(rows, transaction.GuessAbsent);
        await Task.WhenAll(rows.Select(transaction.GetAsync)).ConfigureAwait(false);
        return Recall(rowName);
    }

    private bool ChangeAll(string[] rowNames, Func<ReminderState, ReminderState> change) =>
        Array.ConvertAll(rowNames, rowName => Change(rowName, change)).Contains(true);

    private bool Change(string rowName, Func<ReminderState, ReminderState> change)
    {
        lock (transaction.Gate)
        {
            var state = Recall(rowName);
            var writes = state.WritesTo(change(state), keys, rowName).ToList();
            writes.ForEach(write => transaction.Write(write.Key, write.Value));
            return writes.Count > 0;
        }
    }

    private ReminderState Recall(string rowName) => new(
        RowIn(transaction.Recall(keys.Waiting(rowName))), RowIn(transaction.Recall(keys.Failed(rowName))));

    private static ReminderRow? RowIn(ReadOnlyMemory<byte>? value) =>
        value is { } bytes ? ReminderRow.Parser.ParseFrom(bytes.Span) : null;
}
