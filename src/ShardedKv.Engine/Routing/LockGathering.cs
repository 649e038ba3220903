using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Routing;

/// <summary>Waits for a lock: takes a place in its line, hears when the lock has come, and says now and then that it still waits.</summary>
internal sealed class LockGathering(AcquireLock whole) : Gathering
{
    /// <summary>Between two times; a place outlasts one that is lost.</summary>
    private static readonly TimeSpan AskAgain = AcquireLock.PlaceLasts / 3;

    private readonly AcquireLock step = whole with { IsStep = true };
    private readonly GetLock turn = new(whole.Key) { Turn = whole.Holder };
    private LockTaken? taken;
    private bool isWaiting;
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override TimeSpan? Patience => isWaiting ? AskAgain : null;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) => [step];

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
            return step;
        }

        // Whoever has a place and no answer in time is told who was before them.
        answer = reply.MaySendAgain && taken is not null ? taken : reply;
        return null;
    }
}
