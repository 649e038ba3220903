using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Locks;

/// <summary>Waits for a lock: takes a place in its line, hears when the lock has come, and says now and then that it still waits.</summary>
internal sealed class LockWaitCoordinator(AcquireLock whole) : Coordinator
{
    /// <summary>The keep-alive interval. A waiter keeps its place if one message is lost.</summary>
    private static readonly TimeSpan AskAgain = AcquireLock.PlaceLasts / 3;

    private readonly AwaitLock turn = new(whole.Key, whole.Holder);
    private LockTaken? taken;
    private bool isWaiting;
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override TimeSpan? StepTimeout => isWaiting ? AskAgain : null;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) => [whole];

    public override KvRequest? Take(int part, KvReply reply)
    {
        if (reply is LockTaken other && !isWaiting)
        {
            taken = other;
            isWaiting = true;
            return turn;
        }

        // A lock that comes to somebody who waits is theirs for no longer than a place is, until they ask again.
        if (isWaiting && !(reply is LockHeld && whole.For <= AcquireLock.PlaceLasts))
        {
            isWaiting = false;
            return whole;
        }

        // Whoever has a place and no answer in time is told who was before them.
        answer = reply.MaySendAgain && taken is not null ? taken : reply;
        return null;
    }
}
