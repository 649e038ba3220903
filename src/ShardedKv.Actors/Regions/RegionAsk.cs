using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>A request to the region whose answer comes as a task.</summary>
/// <param name="deadline">As in <see cref="RegionRequest"/>.</param>
/// <param name="continuations">
/// Without RunContinuationsAsynchronously, the caller goes on as one more turn of the thread that brought the answer,
/// and must not wait there.
/// </param>
internal sealed class RegionAsk(
    RegionInbox inbox, KvRequest request, TimeSpan deadline, RequestDoor door, TaskCreationOptions continuations)
    : TaskCompletionSource<KvReply>(continuations), ICallerTurn
{
    private KvReply? _reply;

    /// <summary>A watch is copied: the region finds it by its identity, and callers may share one object.</summary>
    public KvRequest Request { get; } = request.ResumesFrom is null ? request : request with { };

    /// <summary>The caller's span; null: nobody follows it.</summary>
    public string? Parent { get; } = Spans.Current;

    public TimeSpan Deadline => deadline;

    public RequestDoor Door => door;

    /// <summary>Its place in the inbox's <see cref="UnansweredAsks"/>.</summary>
    public int Slot { get; set; }

    /// <summary>To be called once.</summary>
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

    /// <summary>The region has been silent for too long.</summary>
    public void GiveUp() => TrySetResult(ReplyAfterSilence(Request));

    public static KvReply ReplyAfterSilence(KvRequest request) => request.IsWrite
        ? new OutcomeUnknown("the region did not answer the write").FinalFor(request)
        : new Unavailable("the region did not answer");

    /// <summary>On the thread of whoever brought the answer: a second one must not be a failure of theirs.</summary>
    public void Run() => TrySetResult(_reply!);

    public void Execute() => Run();
}

/// <summary>To the region: the caller of this very watch waits no longer.</summary>
internal sealed record CancelWatch(KvRequest Watch) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
