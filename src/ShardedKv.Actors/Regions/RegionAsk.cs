using Akka.Dispatch;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>To the region: a request whose answer comes as a task. What goes on with it runs on the thread that brought the answer, as one more turn, and must not wait there.</summary>
/// <param name="deadline">As in <see cref="RegionRequest"/>.</param>
/// <param name="continuations">RunContinuationsAsynchronously for callers who know nothing of that: they go on with threads of the pool.</param>
internal sealed class RegionAsk(KvRequest request, TimeSpan deadline, RequestDoor door, TaskCreationOptions continuations = TaskCreationOptions.None) : IRunnable
{
    private readonly TaskCompletionSource<KvReply> _answered = new(continuations);
    private KvReply? _reply;

    public KvRequest Request => request;

    /// <summary>The caller's span; null: nobody follows it.</summary>
    public string? Parent { get; } = Spans.Current;

    public TimeSpan Deadline => deadline;

    public RequestDoor Door => door;

    public Task<KvReply> Reply => _answered.Task;

    /// <summary>To be called once.</summary>
    public void Answer(KvReply reply)
    {
        _reply = reply;
        RequestThreads.Run(this);
    }

    /// <summary>On the thread of whoever brought the answer: a second one must not be a failure of theirs.</summary>
    public void Run() => _answered.TrySetResult(_reply!);

    public void Execute() => Run();
}
