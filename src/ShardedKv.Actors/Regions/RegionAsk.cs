using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>To the region: a request whose answer comes as a task. What goes on with it runs on the thread that brought the answer, as one more turn, and must not wait there.</summary>
/// <param name="deadline">As in <see cref="RegionRequest"/>.</param>
/// <param name="continuations">RunContinuationsAsynchronously for callers who know nothing of that: they go on with threads of the pool.</param>
internal sealed class RegionAsk(KvRequest request, TimeSpan deadline, RequestDoor door, TaskCreationOptions continuations = TaskCreationOptions.None) : ICallerTurn
{
    /// <summary>How long a cancelled watch waits for its last token. A region that runs gives it at once.</summary>
    private static readonly TimeSpan LastAnswerTimeMax = TimeSpan.FromSeconds(1);

    /// <summary>The region answers by the deadline. Silence for this much longer means that it is gone.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<KvReply> _answered = new(continuations);
    private KvReply? _reply;

    /// <summary>A watch is copied: the region finds it by its identity, and callers may share one object.</summary>
    public KvRequest Request { get; } = request.ResumesFrom is null ? request : request with { };

    /// <summary>The caller's span; null: nobody follows it.</summary>
    public string? Parent { get; } = Spans.Current;

    public TimeSpan Deadline => deadline;

    public RequestDoor Door => door;

    public Task<KvReply> Reply => _answered.Task;

    /// <summary>Sends the request and waits for its reply. The region drops a cancelled watch at once.</summary>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public async Task<KvReply> SendAsync(IActorRef region, CancellationToken cancellation)
    {
        using (RequestThreads.Begin())
        {
            region.Tell(this, ActorRefs.NoSender);
        }

        try
        {
            return await (Request.ResumesFrom is null
                ? Reply.WaitAsync(deadline + SilenceMax, cancellation)
                : WaitForChangesAsync(Request, region, deadline + SilenceMax, cancellation)).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return Request.IsWrite
                ? new OutcomeUnknown("the region did not answer; the write may or may not have been applied")
                    .FinalFor(Request)
                : new Unavailable("the region did not answer");
        }
    }

    /// <summary>To be called once.</summary>
    public void Answer(KvReply reply)
    {
        _reply = reply;
        RequestThreads.Run(this);
    }

    /// <summary>On the thread of whoever brought the answer: a second one must not be a failure of theirs.</summary>
    public void Run() => _answered.TrySetResult(_reply!);

    public void Execute() => Run();

    private async Task<KvReply> WaitForChangesAsync(
        KvRequest waiting, IActorRef region, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            return await Reply.WaitAsync(timeout, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            region.Tell(new CancelWatch(waiting), ActorRefs.NoSender);
            Task last = Reply.WaitAsync(LastAnswerTimeMax, CancellationToken.None);
            await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Reply.IsCompletedSuccessfully)
            {
                WatchCanceledException.ThrowIfAdvanced(waiting, Reply.Result, cancellation);
            }

            throw;
        }
    }
}

/// <summary>To the region: the caller of this very watch waits no longer.</summary>
internal sealed record CancelWatch(KvRequest Watch) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
