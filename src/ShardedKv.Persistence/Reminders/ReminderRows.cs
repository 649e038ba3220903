using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>A waiting reminder as it was read.</summary>
/// <param name="Row">Null if the reminder no longer has this place.</param>
internal sealed record PlacedReminder(Key Place, string Name, ReminderRow? Row, Revision? Revision);

/// <param name="Overdue">How long the first attempt has been due. It is zero while the queue is paused.</param>
internal sealed record QueueFigures(string Queue, TimeSpan Overdue, long Failed, bool IsPaused);

/// <summary>Reads a queue without an actor system, and so without deserializing its messages.</summary>
internal sealed record ReminderRows(StoreCalls Store, ReminderKeys Keys)
{
    /// <summary>So many of the longest rows fit into one reply.</summary>
    public const int RowsAtOnce = 100;

    private static readonly TimeSpan MarkWaitMax = TimeSpan.FromSeconds(3);

    /// <summary>The queues that have a waiting or failed reminder, or are paused.</summary>
    public static async IAsyncEnumerable<string> QueuesAsync(StoreCalls store, string prefix, string? after)
    {
        var scan = new Scan(ReminderKeys.OfQueues(prefix)) { Content = ScanContent.Keys };
        while (await store.FirstAsync(scan with { After = after is null ? null : new ReminderKeys(after).Lock })
            .ConfigureAwait(false) is { } row)
        {
            yield return after = ReminderKeys.QueueOf(row.Key);
        }
    }

    /// <inheritdoc cref="PersistenceKeys.RestoredPaused" path="/summary"/>
    /// <remarks>The mark for all queues may be in another group, whose outage must not stop this queue.</remarks>
    public async Task PauseIfRestoredAsync(string queue)
    {
        var (all, own) = (new Get(PersistenceKeys.RestoredPaused("")), PersistenceKeys.RestoredPaused(queue));
        if (await (Store with { Timeout = MarkWaitMax }).AskAsync(all).ConfigureAwait(false) is Found)
        {
            var mark = new Put(own, default) { ExpiresAfter = PersistenceKeys.RestoredPauseLifetime };
            await Store.CommitAsync(
                [StoreCalls.Unchanged(own, null)],
                [mark, new Put(Keys.Paused, default), new Put(Keys.PauseSignal, default)]).ConfigureAwait(false);
        }
    }

    /// <summary>The names under which occurrences of a reminder have rows of their own.</summary>
    public static async Task<string[]> ExtrasAsync(
        ReminderKeys keys, string name, Func<Scan, IAsyncEnumerable<ScannedRow>> list)
    {
        // The failed rows are listed twice, so that an occurrence that moves meanwhile is found in either direction.
        var prefix = ReminderKeys.ExtraOf(name, "");
        Key[] starts = [keys.Failed(prefix), keys.Waiting(prefix), keys.Failed(prefix)];
        return await starts.ToAsyncEnumerable()
            .SelectMany(start => list(new Scan(KeyRange.Prefix(start)) { Content = ScanContent.Keys }))
            .Select(row => keys.NameOfRow(row.Key)).Distinct().ToArrayAsync().ConfigureAwait(false);
    }

    /// <summary>Reads the reminders at some places, and in the same request whether the queue is paused.</summary>
    public async Task<(PlacedReminder[] Reminders, bool IsPaused)> AtAsync(IReadOnlyList<Key> places)
    {
        var waiting = places.Select(place => Keys.Waiting(Keys.NameOfPlace(place)));
        var found = await Store.GetManyAsync([.. waiting, Keys.Paused]).ConfigureAwait(false);
        return ([.. places.Zip(found, Placed)], found[^1] is not null);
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
                    .Reminders.Where(placed => placed.Row is not null).Select(placed => (placed.Name, placed.Row!));
            foreach (var (name, row) in page)
            {
                yield return KvReminder.Of(name, row);
            }
        }
    }

    public async Task<QueueFigures> MeasureAsync(long now)
    {
        var isPaused = await Store.GetAsync(Keys.Paused).ConfigureAwait(false) is not null;
        var first = isPaused ? null : await Store.FirstAsync(new(Keys.Places.Between(0, now))).ConfigureAwait(false);
        var count = new Scan(KeyRange.Prefix(Keys.Failed(""))) { Content = ScanContent.Count };
        return new(
            ReminderKeys.QueueOf(Keys.Lock),
            TimeSpan.FromTicks(first is { } row ? now - Keys.TimeOfPlace(row.Key) : 0),
            (await Store.ExpectAsync<Scanned>(count).ConfigureAwait(false)).Count,
            isPaused);
    }

    private PlacedReminder Placed(Key place, Found? found)
    {
        var row = found is null ? null : ReminderRow.Parser.ParseFrom(found.Value.Span);
        var isCurrent = row?.Ticket == NumberedKeys.NumberOf(place);
        return new(place, Keys.NameOfPlace(place), isCurrent ? row : null, found?.Revision);
    }
}
