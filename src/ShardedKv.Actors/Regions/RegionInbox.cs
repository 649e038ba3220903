using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>Brings requests that are answered with a task to the region. Thread-safe.</summary>
/// <remarks>The inbox is itself the message: the region gets it once for all requests that have gathered. One timer
/// watches over all of them, in case the region stops or restarts without answering.</remarks>
internal sealed class RegionInbox(IActorRef region, TimeProvider time)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    /// <summary>So many requests take the region about a millisecond. Replies and ticks do not wait longer.</summary>
    public const int BatchMax = 256;

    /// <summary>The region answers by the deadline. Silence for this much longer means that it is gone.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a cancelled watch waits for its last token. A region that runs gives it at once.</summary>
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
        var (isWatch, end) = (request.ResumesFrom is not null, Now + (deadline + SilenceMax).Ticks);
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
            // A message of its own, which its cancellation cannot overtake.
            Send(ask);
            return WaitForChangesAsync(ask, cancellation);
        }

        if (isFirst)
        {
            Send(this);
        }

        return ask.Task.WaitAsync(cancellation);
    }

    /// <summary>For the region. If requests are left, the region gets the inbox again.</summary>
    public void Take(List<RegionAsk> batch)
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

    /// <summary>The region has stopped for good. Requests are given up now, and later ones at the next check.</summary>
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

    /// <summary>An idle node runs the region on this thread. On a busy one the region waits behind the pool's work,
    /// which brings more requests for the same batch.</summary>
    private void Send(object message)
    {
        using var stretch = ThreadPool.PendingWorkItemCount == 0 ? RequestThreads.Begin() : default;
        region.Tell(message, ActorRefs.NoSender);
    }

    private ITimer StartChecks()
    {
        // The timer must not keep the first caller's async-local values alive.
        using var flow = ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow();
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
