using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>A waiting reminder as it was read.</summary>
/// <param name="Row">Null if the reminder no longer has this place.</param>
internal sealed record PlacedReminder(Key Place, string Name, ReminderRow? Row, Revision? Revision);

/// <summary>Reads a queue without an actor system, and so without deserializing its messages.</summary>
internal sealed record ReminderRows(StoreCalls Store, ReminderKeys Keys)
{
    /// <summary>So many of the longest rows fit into one reply.</summary>
    public const int RowsAtOnce = 100;

    /// <summary>The queues that have a waiting or failed reminder.</summary>
    public static async IAsyncEnumerable<string> QueuesAsync(StoreCalls store, string prefix, string? after)
    {
        var scan = new Scan(ReminderKeys.OfQueues(prefix)) { Content = ScanContent.Keys };
        while (await store.FirstAsync(scan with { After = after is null ? null : new ReminderKeys(after).Lock })
            .ConfigureAwait(false) is { } row)
        {
            yield return after = ReminderKeys.QueueOf(row.Key);
        }
    }

    public async Task<PlacedReminder[]> AtAsync(IReadOnlyList<Key> places)
    {
        var found = await Store.GetManyAsync([.. places.Select(place => Keys.Waiting(Keys.NameOfPlace(place)))])
            .ConfigureAwait(false);
        return [.. places.Zip(found, Placed)];
    }

    /// <summary>The failed reminders by name, or the waiting ones in the order of their next attempts.</summary>
    public async IAsyncEnumerable<KvReminder> ListAsync(bool areFailed)
    {
        var scan = new Scan(areFailed ? KeyRange.Prefix(Keys.Failed("")) : Keys.Places.All) { Limit = RowsAtOnce };
        await foreach (var rows in Store.PagesAsync(scan).ConfigureAwait(false))
        {
            var page = areFailed
                ? rows.Select(row => (Keys.NameOfRow(row.Key), ReminderRow.Parser.ParseFrom(row.Value.Span)))
                : (await AtAsync([.. rows.Select(row => row.Key)]).ConfigureAwait(false))
                    .Where(placed => placed.Row is not null).Select(placed => (placed.Name, placed.Row!));
            foreach (var (name, row) in page)
            {
                yield return KvReminder.Of(name, row);
            }
        }
    }

    /// <summary>How long the first attempt in the queue has been due, and the number of failed reminders.</summary>
    public async Task<(TimeSpan Overdue, long Failed)> MeasureAsync(long now)
    {
        var first = await Store.FirstAsync(new Scan(Keys.Places.Between(0, now))).ConfigureAwait(false);
        var count = new Scan(KeyRange.Prefix(Keys.Failed(""))) { Content = ScanContent.Count };
        return (
            TimeSpan.FromTicks(first is { } row ? now - Keys.TimeOfPlace(row.Key) : 0),
            (await Store.ExpectAsync<Scanned>(count).ConfigureAwait(false)).Count);
    }

    private PlacedReminder Placed(Key place, Found? found)
    {
        var row = found is null ? null : ReminderRow.Parser.ParseFrom(found.Value.Span);
        var isCurrent = row?.Ticket == NumberedKeys.NumberOf(place);
        return new(place, Keys.NameOfPlace(place), isCurrent ? row : null, found?.Revision);
    }
}
