using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>Batches the requests of callers that wait for a task, and delivers them to one partition of the region. The
/// class is thread-safe.</summary>
/// <remarks>The inbox is itself the message. The caller that finds the queue empty sends the inbox to the region, which
/// then calls <see cref="DequeueBatch"/> for a batch of requests. One timer checks all unanswered requests, so that
/// their tasks complete even if the region stops or restarts without answering.</remarks>
internal sealed class RegionInbox(IActorRef region, TimeProvider time)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    /// <summary>The most requests in one batch. They take the region about a millisecond, so replies and ticks wait no
    /// longer than that.</summary>
    public const int BatchMax = 256;

    /// <summary>The region answers by a request's deadline. If it is silent for this much longer, the request is given
    /// up.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a cancelled watch waits for its last session token. A running region replies at
    /// once.</summary>
    private static readonly TimeSpan LastAnswerTimeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly UnansweredAsks _unanswered = new();
    private readonly Queue<RegionAsk> _new = [];
    private readonly long _createdAt = time.GetTimestamp();
    private ITimer? _check;
    private volatile bool _isRegionGone;

    private long Now => time.GetElapsedTime(_createdAt).Ticks;

    /// <param name="continuations">As in <see cref="RegionAsk"/>.</param>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan deadline, RequestDoor door, TaskCreationOptions continuations,
        CancellationToken cancellation)
    {
        var ask = new RegionAsk(this, request, deadline, door, continuations);
        var (isWatch, end) = (request is Watch { From: not null }, Now + (deadline + SilenceMax).Ticks);
        bool isFirst;
        lock (_gate)
        {
            _check ??= StartChecks();
            _unanswered.Add(ask, end);
            isFirst = _new.Count == 0;
            if (!isWatch)
            {
                _new.Enqueue(ask);
            }
        }

        if (isWatch)
        {
            // A watch is sent as its own message, so that its cancellation cannot overtake it.
            Send(ask);
            return WaitForChangesAsync(ask, cancellation);
        }

        if (isFirst)
        {
            Send(this);
        }

        return ask.Task.WaitAsync(cancellation);
    }

    /// <summary>Moves the next requests into the region's batch. If some are left, the inbox sends itself to the region
    /// again.</summary>
    public void DequeueBatch(List<RegionAsk> batch)
    {
        lock (_gate)
        {
            while (batch.Count < BatchMax && _new.TryDequeue(out var ask))
            {
                batch.Add(ask);
            }

            if (_new.Count == 0)
            {
                return;
            }
        }

        region.Tell(this, ActorRefs.NoSender);
    }

    /// <summary>Fails all unanswered requests, because the region has stopped permanently. Requests that arrive later
    /// fail at the next check.</summary>
    public void GiveUpAll()
    {
        _isRegionGone = true;
        GiveUpOverdue();
    }

    public void Forget(RegionAsk ask)
    {
        lock (_gate)
        {
            _unanswered.Remove(ask);
        }
    }

    /// <summary>Sends a message to the region. An idle node runs the region on this thread. On a busy node the region
    /// waits behind the pool's work, which adds more requests to the same batch.</summary>
    private void Send(object message)
    {
        using var stretch = ThreadPool.PendingWorkItemCount == 0 ? RequestThreads.Begin() : default;
        region.Tell(message, ActorRefs.NoSender);
    }

    private ITimer StartChecks()
    {
        // The timer must not keep the first caller's async-local values alive.
        using var flow =
            ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow();
        return time.CreateTimer(_ => GiveUpOverdue(), null, CheckInterval, CheckInterval);
    }

    private void GiveUpOverdue()
    {
        List<RegionAsk> overdue;
        lock (_gate)
        {
            overdue = _unanswered.TakeOverdue(_isRegionGone ? long.MaxValue : Now);
            for (var left = overdue.Count > 0 ? _new.Count : 0; left > 0; left--)
            {
                if (_new.Dequeue() is var ask && _unanswered.Contains(ask))
                {
                    _new.Enqueue(ask);
                }
            }

            if (_unanswered.IsEmpty)
            {
                _check?.Dispose();
                _check = null;
            }
        }

        overdue.ForEach(ask => ask.GiveUp());
    }

    private async Task<KvReply> WaitForChangesAsync(RegionAsk watch, CancellationToken cancellation)
    {
        try
        {
            return await watch.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            region.Tell(new CancelWatch(watch.Request), ActorRefs.NoSender);
            Task last = watch.Task.WaitAsync(LastAnswerTimeMax, CancellationToken.None);
            await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Forget(watch);
            if (watch.Task.IsCompletedSuccessfully)
            {
                WatchCanceledException.ThrowIfAdvanced(watch.Request, watch.Task.Result, cancellation);
            }

            throw;
        }
    }
}
