using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>What is stored under a reminder's name, and the rules by which it changes.</summary>
internal sealed record ReminderState(ReminderRow? Waiting, ReminderRow? Failed)
{
    public ReminderState Set(ReminderRow row) => row.Repeats is not null && row.Repeats.Equals(Waiting?.Repeats)
        ? this with { Waiting = new(Waiting) { Type = row.Type, Payload = row.Payload } }
        : new(row, null);

    public ReminderState Retry() => Failed is null
        ? this
        : new(
            new(Waiting ?? Failed) { Due = Failed.Due, AttemptAt = Failed.AttemptAt, Failures = 0, Error = "" }, null);

    /// <param name="error">Null if the receiver has acknowledged the waiting occurrence.</param>
    public ReminderState AfterAttempt(string? error, long now, KvReminderOptions options)
    {
        var failed =
            error is null ? null : new ReminderRow(Waiting) { Failures = Waiting!.Failures + 1, Error = error };
        if (failed?.Failures < options.AttemptsMax)
        {
            failed.AttemptAt = now + options.PauseAfter(failed.Failures).Ticks;
            return this with { Waiting = failed };
        }

        try
        {
            var next = KvSchedule.NextAfter(Waiting!.Repeats, Waiting.Due, now) is { } due
                ? new ReminderRow(Waiting) { Due = due, AttemptAt = due, Failures = 0, Error = "" }
                : null;
            return new(next, failed ?? Failed);
        }
        catch (Exception unknown) when (unknown is TimeZoneNotFoundException or InvalidTimeZoneException)
        {
            // Another member may know the zone.
            return failed is null ? AfterAttempt(unknown.Message, now, options) : new(null, failed);
        }
    }

    /// <returns>The keys that differ in the next state. A null value stands for a deletion.</returns>
    public IEnumerable<(Key Key, byte[]? Value)> WritesTo(ReminderState next, ReminderKeys keys, string name)
    {
        if (!Equals(Failed, next.Failed))
        {
            yield return (keys.Failed(name), next.Failed?.ToByteArray());
        }

        if (Equals(Waiting, next.Waiting))
        {
            yield break;
        }

        // A new message alone keeps the place. Otherwise a receiver that changes it would get it again and again.
        if (next.Waiting is { } changed && AttemptOf(changed) == AttemptOf(Waiting))
        {
            yield return (keys.Waiting(name), changed.ToByteArray());
            yield break;
        }

        var row = next.Waiting is null ? null : new ReminderRow(next.Waiting) { Ticket = Random.Shared.NextInt64() };
        yield return (keys.Waiting(name), row?.ToByteArray());
        if (Waiting is not null)
        {
            yield return (keys.Place(name, Waiting), null);
        }

        if (row is not null)
        {
            yield return (keys.Place(name, row), []);
        }
    }

    private static (long?, long?, long?, int?) AttemptOf(ReminderRow? row) =>
        (row?.Id, row?.Due, row?.AttemptAt, row?.Failures);
}

/// <summary>Changes one reminder in a transaction. Each method returns whether it changes anything.</summary>
internal sealed class ReminderChange(KvTransaction transaction, ReminderKeys keys, string name)
{
    public Task<bool> SetAsync(ReminderRow row) => ChangeAsync(state => state.Set(row));

    public Task<bool> CancelAsync() => ChangeAsync(_ => new(null, null));

    public Task<bool> RetryAsync() => ChangeAsync(state => state.Retry());

    private async Task<bool> ChangeAsync(Func<ReminderState, ReminderState> change)
    {
        var (waiting, failed) = (keys.Waiting(name), keys.Failed(name));
        await Task.WhenAll(transaction.GetAsync(waiting), transaction.GetAsync(failed)).ConfigureAwait(false);
        lock (transaction.Gate)
        {
            var state = new ReminderState(RowOf(waiting), RowOf(failed));
            var writes = state.WritesTo(change(state), keys, name).ToList();
            writes.ForEach(write => transaction.Write(write.Key, write.Value));
            return writes.Count > 0;
        }
    }

    private ReminderRow? RowOf(Key key) =>
        transaction.Recall(key) is { } bytes ? ReminderRow.Parser.ParseFrom(bytes.Span) : null;
}
