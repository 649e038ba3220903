using System.Collections.Concurrent;
using System.Threading.Channels;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Delivers the reminders of a queue as they fall due, and stores the outcomes.</summary>
/// <remarks>
/// It keeps only its position and the reminders that are on their way, so waiting ones cost nothing. A watch moves the
/// position back when an earlier reminder is set. An outcome is stored only if the reminder is still as it was read. So
/// a second reader can repeat a delivery, but can neither lose a reminder nor revive one.
/// </remarks>
internal sealed class QueueReader(
    KvReminders queue, ReminderRows rows, Func<PlacedReminder, CancellationToken, Task<string?>> deliver)
{
    /// <summary>After so many failures in a row another member gets its turn, because the fault may be here.</summary>
    private const int FailuresInARowMax = 5;

    /// <summary>Each outcome takes up to five of a transaction's operations, and twice the bytes of its row.</summary>
    private const int OutcomesAtOnce = 200;

    private const int RowBytesAtOnce = 400 << 10;

    /// <summary>Deliveries go on during a slow commit, until so many outcomes or bytes wait for theirs.</summary>
    private const int UnstoredMax = 4_000;

    private const int TakenBytesMax = 32 << 20;

    private const int PlacesAtOnce = 3 * ReminderRows.RowsAtOnce;

    /// <summary>A listing ends here, or each one could pass over the deleted places of all cancelled reminders.
    /// </summary>
    private const long LookAhead = 30 * TimeSpan.TicksPerSecond;

    /// <summary>Reminders that fall due within this time share their reads.</summary>
    private const long SleepMin = 10 * TimeSpan.TicksPerMillisecond;

    /// <summary>The clocks may be corrected during a sleep.</summary>
    private const long SleepMax = 10 * TimeSpan.TicksPerSecond;

    private static readonly TimeSpan StopWaitMax = TimeSpan.FromSeconds(1);

    private readonly CancellationToken _abort = rows.Store.Cancellation;
    private readonly Channel<bool> _wakeUps = Channel.CreateBounded<bool>(1);

    /// <summary>It has at most one outcome for each place in <see cref="_taken"/>.</summary>
    private readonly ConcurrentQueue<(PlacedReminder Due, string? Error)> _outcomes = new();

    /// <summary>The places whose outcomes are not stored yet, with the sizes of their rows.</summary>
    private readonly Dictionary<Key, int> _taken = [];

    /// <summary>All earlier places have been taken.</summary>
    private Key _position = rows.Keys.Places[0];

    private int _takenBytes;
    private int _unanswered;
    private int _failuresInARow;

    private int Room => _takenBytes > TakenBytesMax ? 0 : Math.Min(
        queue.Options.ConcurrencyMax - Volatile.Read(ref _unanswered),
        queue.Options.ConcurrencyMax + UnstoredMax - _taken.Count);

    /// <summary>Completes when another member should have its turn.</summary>
    /// <param name="stop">After this it waits a moment for the last replies, so that they are not repeated.</param>
    public static async Task RunAsync(
        KvReminders queue,
        IKvStore store,
        Func<PlacedReminder, CancellationToken, Task<string?>> deliver,
        CancellationToken stop)
    {
        using var abort = new CancellationTokenSource();
        using var stopping = stop.Register(() => abort.CancelAfter(StopWaitMax));
        try
        {
            var rows = new ReminderRows(new StoreCalls(store, TimeSpan.MaxValue, abort.Token), queue.Keys);
            await new QueueReader(queue, rows, deliver).LoopAsync(stop).ConfigureAwait(false);
        }
        finally
        {
            await abort.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task LoopAsync(CancellationToken stop)
    {
        using var timer = new Timer(_ => Wake());
        using var stopping = stop.Register(Wake);
        var watching = Task.FromResult(await WatchAsync(null).ConfigureAwait(false));
        var storing = Task.FromResult<Key[][]>([]);
        while (_taken.Count > 0 || !(stop.IsCancellationRequested || _failuresInARow >= FailuresInARowMax))
        {
            var time = await queue.NowAsync(_abort).ConfigureAwait(false);
            var now = time.Earliest.UtcTicks;
            if (watching.IsCompleted)
            {
                var (first, next) = await watching.ConfigureAwait(false);
                _position = first < _position ? first.Value : _position;
                watching = Waking(WatchAsync(next));
            }

            if (storing.IsCompleted && await storing.ConfigureAwait(false) is var stored
                && (stored.Length > 0 || !_outcomes.IsEmpty))
            {
                _takenBytes -= stored.SelectMany(places => places).Sum(Forget);
                storing = Waking(Task.WhenAll(Batches().Select(outcomes => StoreAsync(outcomes, now))));
                continue;
            }

            var wait = rows.Keys.TimeOfPlace(_position) - now;
            var isEnding = stop.IsCancellationRequested
                || _failuresInARow >= FailuresInARowMax + queue.Options.ConcurrencyMax;
            if (wait <= 0 && Room > 0 && !isEnding)
            {
                await TakeAsync(now).ConfigureAwait(false);
                continue;
            }

            var sleep = time.IsSimulated ? SleepMin : wait > 0 ? Math.Clamp(wait, SleepMin, SleepMax) : SleepMax;
            timer.Change(TimeSpan.FromTicks(sleep), Timeout.InfiniteTimeSpan);
            await _wakeUps.Reader.ReadAsync(_abort).ConfigureAwait(false);
        }
    }

    /// <returns>The first place that may be new, if any, and where the watch goes on.</returns>
    private async Task<(Key? First, SessionToken Next)> WatchAsync(SessionToken? from)
    {
        var watch = new Watch(rows.Keys.Places.All);
        if (from is not null
            && await rows.Store.AskAsync(watch with { From = from }).ConfigureAwait(false) is Watched news)
        {
            return (news.Changes.Where(one => one.Kind == ChangeKind.Put).Min(one => (Key?)one.Key), news.Next);
        }

        return (rows.Keys.Places[0], (await rows.Store.ExpectAsync<Watched>(watch).ConfigureAwait(false)).Next);
    }

    private async Task TakeAsync(long now)
    {
        var end = rows.Keys.Places[now + LookAhead];
        var scan = new Scan(new KeyRange(_position, end)) { Limit = Math.Min(Room, PlacesAtOnce) };
        var page = await rows.Store.ExpectAsync<Scanned>(scan).ConfigureAwait(false);
        var places = page.Rows.Select(row => row.Key).TakeWhile(place => rows.Keys.TimeOfPlace(place) <= now).ToList();
        _position = places.Count < page.Rows.Length ? page.Rows[places.Count].Key
            : page.Next is { } last ? KeyRange.Only(last).To!.Value
            : end;
        var reads =
            places.Where(place => !_taken.ContainsKey(place)).Chunk(ReminderRows.RowsAtOnce).Select(rows.AtAsync);
        foreach (var due in (await Task.WhenAll(reads).ConfigureAwait(false)).SelectMany(read => read))
        {
            _takenBytes += _taken[due.Place] = due.Row?.CalculateSize() ?? 0;
            _ = AttemptAsync(due);
        }
    }

    private async Task AttemptAsync(PlacedReminder due)
    {
        Interlocked.Increment(ref _unanswered);
        _outcomes.Enqueue((due, due.Row is null ? null : await deliver(due, _abort).ConfigureAwait(false)));
        Interlocked.Decrement(ref _unanswered);
        Wake();
    }

    /// <returns>The size of the place's row.</returns>
    private int Forget(Key place) => _taken.Remove(place, out var bytes) ? bytes : 0;

    /// <summary>All outcomes that wait now, in one batch for each transaction.</summary>
    private IEnumerable<Dictionary<Key, (PlacedReminder Due, string? Error)>> Batches()
    {
        for (var left = _outcomes.Count; left > 0;)
        {
            var batch = NextOutcomes();
            left -= batch.Count;
            yield return batch;
        }
    }

    private Dictionary<Key, (PlacedReminder Due, string? Error)> NextOutcomes()
    {
        var (outcomes, bytes) = (new Dictionary<Key, (PlacedReminder, string?)>(), 0);
        while (outcomes.Count < OutcomesAtOnce && bytes < RowBytesAtOnce && _outcomes.TryDequeue(out var next))
        {
            outcomes.Add(next.Due.Place, next);
            bytes += _taken[next.Due.Place] + (3 * (next.Due.Place.Span.Length + (next.Error?.Length ?? 0)));
            _failuresInARow = next.Error is null ? 0 : _failuresInARow + 1;
        }

        return outcomes;
    }

    /// <returns>The places that are done with.</returns>
    private async Task<Key[]> StoreAsync(Dictionary<Key, (PlacedReminder Due, string? Error)> outcomes, long now)
    {
        var read = outcomes.Values.Select(outcome => outcome.Due).ToList();
        while (read.Count > 0 && !await rows.Store.CommitAsync(
            read.Where(due => due.Row is not null)
                .Select(due => StoreCalls.Unchanged(rows.Keys.Waiting(due.Name), due.Revision)),
            read.SelectMany(due => WritesOf(due, outcomes[due.Place].Error, now))).ConfigureAwait(false))
        {
            // Some were replaced or cancelled meanwhile, as a receiver often does before it replies.
            read.Clear();
            foreach (var places in outcomes.Keys.Chunk(ReminderRows.RowsAtOnce))
            {
                var again = await rows.AtAsync(places).ConfigureAwait(false);
                read.AddRange(again.Where(due => due.Row is null || outcomes[due.Place].Due.Row is not null));
            }
        }

        return [.. outcomes.Keys];
    }

    private IEnumerable<KvRequest> WritesOf(PlacedReminder due, string? error, long now)
    {
        // A restore over newer reminders leaves places that belong to none.
        var state = new ReminderState(due.Row, Failed: null);
        var writes = due.Row is null
            ? [(due.Place, null)]
            : state.WritesTo(state.AfterAttempt(error, now, queue.Options), rows.Keys, due.Name);
        return writes.Select(KvRequest (write) =>
            write.Value is { } value ? new Put(write.Key, value) : new Delete(write.Key));
    }

    private void Wake() => _wakeUps.Writer.TryWrite(true);

    private Task<T> Waking<T>(Task<T> task)
    {
        task.ConfigureAwait(false).GetAwaiter().OnCompleted(Wake);
        return task;
    }
}
