using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Locks;

/// <summary>
/// Runs an <see cref="AcquireLock"/> that may have to wait. It joins the lock's queue, waits for the grant with an
/// <see cref="AwaitLock"/>, and repeats the request periodically to stay in the queue.
/// </summary>
internal sealed class LockWaitCoordinator(AcquireLock whole) : Coordinator
{
    /// <summary>
    /// The keep-alive interval. It is short enough for a waiter to stay in the queue if one message is lost.
    /// </summary>
    private static readonly TimeSpan KeepAliveInterval = AcquireLock.PlaceLasts / 3;

    private readonly AwaitLock awaitLock = new(whole.Key, whole.Holder);
    private LockTaken? taken;
    private bool isWaiting;
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override TimeSpan? StepTimeout => isWaiting ? KeepAliveInterval : null;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) => [whole];

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        if (reply is LockTaken other && !isWaiting)
        {
            taken = other;
            isWaiting = true;
            return awaitLock;
        }

        // Repeating the request keeps the waiter in the queue. It also extends a lock that was granted from the queue,
        // which lasts no longer than PlaceLasts at first.
        if (isWaiting && !(reply is LockHeld && whole.For <= AcquireLock.PlaceLasts))
        {
            isWaiting = false;
            return whole;
        }

        // If a queued client's request gets no definite answer in time, the client is told who held the lock.
        answer = reply.MaySendAgain && taken is not null ? taken : reply;
        return null;
    }
}
