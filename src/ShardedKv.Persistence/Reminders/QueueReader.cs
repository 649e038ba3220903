using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>Delivers the reminders of a queue as they fall due, and stores the outcomes.</summary>
/// <remarks>
/// It keeps only its positions and the reminders that are on their way, so waiting ones cost nothing. A watch moves the
/// positions back when an earlier reminder is set. An outcome is stored only if the reminder is still as it was read.
/// So a second reader can repeat a delivery, but can neither lose a reminder nor revive one.
/// </remarks>
internal sealed class QueueReader
{
    /// <summary>Each outcome takes up to five of a transaction's operations, and twice the bytes of its row.</summary>
    private const int OutcomesAtOnce = 200;

    private const int RowBytesAtOnce = 400 << 10;

    /// <summary>Deliveries go on during a slow commit, until so many outcomes or bytes wait for theirs.</summary>
    private const int UnstoredMax = 4_000;

    private const int TakenBytesMax = 32 << 20;

    /// <summary>Reminders that fall due within this time share their reads.</summary>
    private const long SleepMin = 10 * TimeSpan.TicksPerMillisecond;

    /// <summary>The clocks may be corrected during a sleep.</summary>
    private const long SleepMax = 10 * TimeSpan.TicksPerSecond;

    private static readonly TimeSpan StopWaitMax = TimeSpan.FromSeconds(1);

    private readonly KvReminders _queue;
    private readonly ReminderRows _rows;
    private readonly ReminderSender _sender;
    private readonly DeliveryTurns _turns;
    private readonly QueueLane _first;
    private readonly QueueLane _retries;

    /// <summary>While stalled messages hold up <see cref="_first"/>, this lane takes what has just fallen due.
    /// </summary>
    private readonly QueueLane _recent;

    private readonly Channel<bool> _wakeUps = Channel.CreateBounded<bool>(1);

    /// <summary>It has at most one outcome for each place in <see cref="_taken"/>.</summary>
    private readonly ConcurrentQueue<Outcome> _outcomes = new();

    /// <summary>The places whose outcomes are not stored yet, with the sizes of their rows.</summary>
    private readonly Dictionary<Key, int> _taken = [];

    private int _takenBytes;
    private int _unansweredRetries;
    private bool _isPaused;

    private QueueReader(KvReminders queue, ReminderRows rows, ReminderSender sender, DeliveryTurns turns)
    {
        (_queue, _rows, _sender, _turns, _retries) = (queue, rows, sender, turns, new(rows, isForRetries: true));
        (_first, _recent) = (new(rows, isForRetries: false, _retries), new(rows, isForRetries: false));
    }

    private CancellationToken Abort => _rows.Store.Cancellation;

    /// <summary>Completes when another member should have its turn.</summary>
    /// <param name="stop">After this it waits a moment for the last replies, so that they are not repeated.</param>
    public static async Task RunAsync(
        KvReminders queue, IKvStore store, ReminderSender sender, DeliveryTurns turns, CancellationToken stop)
    {
        var began = Stopwatch.GetTimestamp();
        using var abort = new CancellationTokenSource();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var stopping = end.Token.Register(() => abort.CancelAfter(StopWaitMax));
        try
        {
            var rows = new ReminderRows(new StoreCalls(store, TimeSpan.MaxValue, abort.Token), queue.Keys);
            await rows.PauseIfRestoredAsync(queue.Queue).ConfigureAwait(false);
            await new QueueReader(queue, rows, sender, turns).LoopAsync(began, end).ConfigureAwait(false);
        }
        finally
        {
            turns.End(Stopwatch.GetElapsedTime(began));
            await abort.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task LoopAsync(long began, CancellationTokenSource end)
    {
        using var timer = new Timer(_ => Wake());
        using var stopping = end.Token.Register(Wake);
        var writer = new OutcomeWriter(_rows, _queue.Options);
        var watching = Task.FromResult(await WatchAsync(null).ConfigureAwait(false));
        var storing = Task.FromResult<Key[][]>([]);
        while (_taken.Count > 0 || !end.IsCancellationRequested)
        {
            var time = await _queue.NowAsync(Abort).ConfigureAwait(false);
            var now = time.Earliest.UtcTicks;
            if (watching.IsCompleted)
            {
                var (first, mayBeResumed, next) = await watching.ConfigureAwait(false);
                _first.MoveBackTo(first);
                _recent.MoveBackTo(first);
                _isPaused &= !mayBeResumed;
                watching = Waking(WatchAsync(next));
            }

            if (storing.IsCompleted && await storing.ConfigureAwait(false) is var stored
                && (stored.Length > 0 || !_outcomes.IsEmpty))
            {
                _takenBytes -= stored.SelectMany(places => places).Sum(Forget);
                storing = Waking(Task.WhenAll(Batches().Select(outcomes => writer.StoreAsync(outcomes, now))));
                continue;
            }

            var (lane, room) = end.IsCancellationRequested || _isPaused ? default : Choose(now);
            if (_turns.IsOver(Stopwatch.GetElapsedTime(began), isIdle: lane is null && _taken.Count == 0))
            {
                await end.CancelAsync().ConfigureAwait(false);
            }
            else if (lane is not null)
            {
                await TakeAsync(lane, room, now).ConfigureAwait(false);
                continue;
            }

            timer.Change(TimeSpan.FromTicks(time.IsSimulated ? SleepMin : SleepAt(now)), Timeout.InfiniteTimeSpan);
            await _wakeUps.Reader.ReadAsync(Abort).ConfigureAwait(false);
        }
    }

    /// <summary>First attempts go before retries, which get at most half of the room.</summary>
    /// <returns>No lane if nothing can be sent now.</returns>
    private (QueueLane? Lane, int Room) Choose(long now)
    {
        var ((active, stalled), most) = (_sender.Replies.Count(), _queue.Options.ConcurrencyMax);
        var counted = _queue.Options.StrictConcurrency is null ? active : active + stalled;
        var room = Math.Min(most - counted, most + UnstoredMax + stalled - _taken.Count);
        if (room <= 0 || _takenBytes > TakenBytesMax)
        {
            return default;
        }

        var recently = now - (3 * _sender.Replies.StallMin.Ticks / 2);
        if (stalled > 0 && _first.Time < recently && _recent.Time <= now)
        {
            _recent.Position = _recent.Time < recently ? _rows.Keys.Places[recently] : _recent.Position;
            return (_recent, room);
        }

        var retryRoom = Math.Min(room, ((most + 1) / 2) - Volatile.Read(ref _unansweredRetries));
        return _first.Time <= now ? (_first, room)
            : _retries.Time <= now && retryRoom > 0 ? (_retries, retryRoom)
            : default;
    }

    /// <summary>Nothing wakes the reader when a message stalls or its turn is over, so it looks for those.</summary>
    private long SleepAt(long now)
    {
        var sleep = _isPaused ? SleepMax : Math.Min(WaitOf(_first), WaitOf(_retries));
        return Math.Clamp(sleep, SleepMin, _turns.IsTroubled ? TimeSpan.TicksPerSecond : SleepMax);

        long WaitOf(QueueLane lane) => lane.Time > now ? lane.Time - now : _sender.Replies.StallMin.Ticks / 10;
    }

    /// <returns>The first place that may be new, if any, whether a pause may have ended, and where the watch goes on.
    /// </returns>
    private async Task<(Key? First, bool MayBeResumed, SessionToken Next)> WatchAsync(SessionToken? from)
    {
        var (places, signal) = (_rows.Keys.Places, _rows.Keys.PauseSignal);
        var watch = new Watch(new KeyRange(places.Prefix, KeyRange.Only(signal).To));
        if (from is not null
            && await _rows.Store.AskAsync(watch with { From = from }).ConfigureAwait(false) is Watched news)
        {
            var added = news.Changes.Where(one => one.Kind == ChangeKind.Put && one.Key != signal);
            return (added.Min(one => (Key?)one.Key), news.Changes.Any(one => one.Key == signal), news.Next);
        }

        return (places[0], true, (await _rows.Store.ExpectAsync<Watched>(watch).ConfigureAwait(false)).Next);
    }

    private async Task TakeAsync(QueueLane lane, int room, long now)
    {
        var places = await lane.NextAsync(room, now, _taken.ContainsKey).ConfigureAwait(false);
        var reads = await Task.WhenAll(places.Chunk(ReminderRows.RowsAtOnce).Select(_rows.AtAsync))
            .ConfigureAwait(false);
        _isPaused = Array.Exists(reads, read => read.IsPaused);
        if (_isPaused)
        {
            lane.MoveBackTo(places[0]);
            return;
        }

        _retries.RestIfPast(_first.Position);
        foreach (var due in reads.SelectMany(read => read.Reminders))
        {
            // A reminder that this member cannot deliver stays as it is, and so becomes overdue if no other member can.
            var reminder = due.Row is null ? null : _sender.Open(due.Name, due.Row);
            if (due.Row is not null && reminder is null)
            {
                _turns.NoteOwnFault();
                continue;
            }

            _takenBytes += _taken[due.Place] = due.Row?.CalculateSize() ?? 0;
            _ = AttemptAsync(due, reminder);
        }
    }

    private async Task AttemptAsync(PlacedReminder due, KvReminder? reminder)
    {
        var retries = ReminderKeys.IsRetry(due.Place) ? 1 : 0;
        Interlocked.Add(ref _unansweredRetries, retries);
        var error = reminder is null ? null : await SendAsync(reminder, due.Row!.Trace).ConfigureAwait(false);
        _outcomes.Enqueue(new(due, error));
        Interlocked.Add(ref _unansweredRetries, -retries);
        Wake();
    }

    private async Task<string?> SendAsync(KvReminder reminder, string trace)
    {
        using var span = trace is "" ? null : CallSpans.BeginAfter($"reminder {_queue.Queue}", trace);
        var error = await _sender.SendAsync(reminder, Abort).ConfigureAwait(false);
        span?.SetStatus(error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error);
        return error;
    }

    /// <returns>The size of the place's row.</returns>
    private int Forget(Key place) => _taken.Remove(place, out var bytes) ? bytes : 0;

    /// <summary>All outcomes that wait now, in one batch for each transaction.</summary>
    private IEnumerable<Dictionary<Key, Outcome>> Batches()
    {
        for (var left = _outcomes.Count; left > 0;)
        {
            var batch = NextOutcomes();
            left -= batch.Count;
            yield return batch;
        }
    }

    private Dictionary<Key, Outcome> NextOutcomes()
    {
        var (outcomes, bytes) = (new Dictionary<Key, Outcome>(), 0);
        while (outcomes.Count < OutcomesAtOnce && bytes < RowBytesAtOnce && _outcomes.TryDequeue(out var next))
        {
            outcomes.Add(next.Due.Place, next);
            bytes += _taken[next.Due.Place] + (3 * (next.Due.Place.Span.Length + (next.Error?.Length ?? 0)));
            _turns.NoteAttempt(hasFailed: next.Error is not null);
        }

        return outcomes;
    }

    private void Wake() => _wakeUps.Writer.TryWrite(true);

    private Task<T> Waking<T>(Task<T> task)
    {
        task.ConfigureAwait(false).GetAwaiter().OnCompleted(Wake);
        return task;
    }
}
