using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>Holds a request to the region, and completes a task with its reply.</summary>
/// <param name="deadline">As in <see cref="RegionRequest"/>.</param>
/// <param name="continuations">Without RunContinuationsAsynchronously, the caller's continuation may run on the thread
/// that delivered the reply, and must not block that thread.</param>
internal sealed class RegionAsk(
    RegionInbox inbox, KvRequest request, TimeSpan deadline, RequestDoor door, TaskCreationOptions continuations)
    : TaskCompletionSource<KvReply>(continuations), ICallerTurn
{
    private KvReply? _reply;

    /// <summary>The request. A watch is copied, because the region finds it by reference and callers may share one
    /// instance.</summary>
    public KvRequest Request { get; } = request is Watch { From: not null } ? request with { } : request;

    /// <summary>The caller's trace span; null if the request is not traced.</summary>
    public string? Parent { get; } = Spans.Current;

    public TimeSpan Deadline => deadline;

    public RequestDoor Source => door;

    /// <summary>The ask's index in the inbox's <see cref="UnansweredAsks"/>.</summary>
    public int Slot { get; set; }

    /// <summary>Delivers the region's reply. Call this only once.</summary>
    public void Answer(KvReply reply)
    {
        inbox.Forget(this);
        _reply = reply;
        if (Task.CreationOptions.HasFlag(TaskCreationOptions.RunContinuationsAsynchronously))
        {
            Run();
        }
        else
        {
            RequestThreads.Run(this);
        }
    }

    /// <summary>Fails the request because the region has not answered in time.</summary>
    public void GiveUp() => TrySetResult(ReplyAfterSilence(Request));

    public static KvReply ReplyAfterSilence(KvRequest request) => request.IsWrite
        ? new OutcomeUnknown("the region did not answer the write").FinalFor(request)
        : new Unavailable("the region did not answer");

    /// <summary>Completes the task. This runs on the thread that delivered the reply, so it must not throw if the task
    /// is already complete.</summary>
    public void Run() => TrySetResult(_reply!);

    public void Execute() => Run();
}

/// <summary>Tells the region that the caller of this watch, which is compared by reference, has stopped
/// waiting.</summary>
internal sealed record CancelWatch(KvRequest Watch) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
