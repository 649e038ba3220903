using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>How an attempt has ended.</summary>
/// <param name="Error">Null if the receiver has acknowledged the reminder.</param>
internal sealed record Outcome(PlacedReminder Due, string? Error);

/// <summary>Stores the outcomes of attempts, each only if its reminder is still as it was read.</summary>
internal sealed class OutcomeWriter(ReminderRows rows, KvReminderOptions options)
{
    /// <summary>So many occurrences of a reminder can have rows of their own. One transaction must be able to retry
    /// them all. A further failed occurrence replaces the one in the reminder's failed row, and counts it.</summary>
    public const int ExtrasMax = 24;

    /// <returns>The places that are done with.</returns>
    public async Task<Key[]> StoreAsync(Dictionary<Key, Outcome> outcomes, long now)
    {
        var read = outcomes.Values.Select(outcome => outcome.Due).ToList();
        while (read.Count > 0)
        {
            var writes = await Task.WhenAll(read.Select(due => WritesAsync(due, outcomes[due.Place].Error, now)))
                .ConfigureAwait(false);
            var unchanged = read.Where(due => due.Row is not null)
                .Select(due => StoreCalls.Unchanged(rows.Keys.Waiting(due.Name), due.Revision));
            var requests = writes.SelectMany(some => some).Select(KvRequest (write) =>
                write.Value is { } value ? new Put(write.Key, value) : new Delete(write.Key));
            if (await rows.Store.CommitAsync(unchanged, requests).ConfigureAwait(false))
            {
                break;
            }

            // Some were replaced or cancelled meanwhile, as a receiver often does before it replies.
            read.Clear();
            foreach (var places in outcomes.Keys.Chunk(ReminderRows.RowsAtOnce))
            {
                var (again, _) = await rows.AtAsync(places).ConfigureAwait(false);
                read.AddRange(again.Where(due => due.Row is null || outcomes[due.Place].Due.Row is not null));
            }
        }

        return [.. outcomes.Keys];
    }

    /// <summary>It reads from the store only when an occurrence of a series has used up its attempts.</summary>
    private async Task<IEnumerable<(Key Key, byte[]? Value)>> WritesAsync(PlacedReminder due, string? error, long now)
    {
        if (due.Row is null)
        {
            // A restore over newer reminders leaves places that belong to none.
            return [(due.Place, null)];
        }

        var state = new ReminderState(due.Row, Failed: null);
        var next = state.AfterAttempt(error, now, options);
        if (next is not { Failed: { Repeats: not null } failed }
            || await rows.Store.GetAsync(rows.Keys.Failed(due.Name)).ConfigureAwait(false) is not { } earlier)
        {
            return state.WritesTo(next, rows.Keys, due.Name);
        }

        if (next.Waiting is not null && await HasRoomAsync(due).ConfigureAwait(false))
        {
            var extra = ReminderKeys.ExtraOf(due.Name, KvReminder.IdOf(failed));
            return state.WritesTo(new(new(next.Waiting) { HasExtras = true }, null), rows.Keys, due.Name)
                .Concat(ReminderState.None.WritesTo(new(null, ReminderState.AsExtra(failed)), rows.Keys, extra));
        }

        failed.Unlisted = ReminderRow.Parser.ParseFrom(earlier.Value.Span).Unlisted + 1;
        return state.WritesTo(next, rows.Keys, due.Name);
    }

    private async Task<bool> HasRoomAsync(PlacedReminder due)
    {
        if (!due.Row!.HasExtras)
        {
            return true;
        }

        var extras = await ReminderRows
            .ExtrasAsync(rows.Keys, due.Name, scan => rows.Store.PagesAsync(scan).SelectMany(page => page))
            .ConfigureAwait(false);
        return extras.Length < ExtrasMax;
    }
}
