using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Routing;

/// <summary>Holds a router's limits and timeouts. All of them are local to the node, and none changes the outcome of a
/// command.</summary>
internal sealed record RouterOptions
{
    private const int DoublingsMax = 4;
    private const int EagerAttemptsMax = 8;

    /// <summary>A write travels to the leader and back, may be kept back for four round trips while its key is locked,
    /// and waits for the entry before it to be committed, and then for its own.</summary>
    private const int AttemptRoundTrips = 8;

    /// <summary>The shortest round trip at which parallel commits are used. Between closer nodes, their extra log
    /// entries cost more than the saved round is worth.</summary>
    private static readonly TimeSpan ParallelCommitRoundTripMin = TimeSpan.FromMilliseconds(3);

    /// <summary>Returns the current state of this process's membership lease. It is null without failover.</summary>
    internal Func<MemberLeaseState>? LeaseStatus { get; init; }

    /// <summary>The memory that requests are charged to. Null if they are not charged.</summary>
    internal IClientMemory? Memory { get; init; }

    /// <summary>Whether the node is read-only and does not forward writes to the voters.</summary>
    internal bool RefusesWrites { get; init; }

    internal LaneLimits Lanes { get; init; } = new();

    /// <summary>The most requests that may be outstanding at once. Further requests are answered with
    /// <see cref="Busy"/>.</summary>
    public int RequestsMax { get; init; } = 65_536;

    /// <summary>How far a session's newest sequence number may be ahead of its oldest unanswered one. Beyond that, the
    /// shard would have to keep more replies than it promises to, so the next write is answered with
    /// <see cref="Busy"/>.</summary>
    public int SessionSpanMax { get; init; } = 2_048;

    /// <summary>How long an attempt waits for a replica's reply before the request is retried, possibly at another
    /// replica of the group.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether <see cref="AttemptTimeout"/> grows with the round trips between the nodes.</summary>
    internal bool FitsAttemptTimeout { get; init; }

    internal TimeSpan AttemptTimeoutOn(LinkMap links) =>
        FitsAttemptTimeout ? links.Fit(AttemptTimeout, AttemptRoundTrips) : AttemptTimeout;

    /// <summary>Whether transactions over several shards try a parallel commit. If it is null, the measured round trips
    /// decide.</summary>
    internal bool? ParallelCommits { get; init; }

    internal bool CommitsInParallel(LinkMap links) =>
        ParallelCommits ?? links.LongestRoundTrip >= ParallelCommitRoundTripMin;

    /// <summary>The most scans of one group that run at once, and the most scans of several groups; further scans wait.
    /// Each holds the returned rows in memory until it is answered.</summary>
    public int ScansMax { get; init; } = 16;

    /// <summary>Returns the limit on scans for this many shards. With more than 256 shards fewer scans run at once, so
    /// that their parts do not flood the replicas.</summary>
    internal int ScansMaxOver(int shards) => (int)Math.Min(ScansMax, Math.Max(2, 256L * ScansMax / shards));

    /// <summary>Replaces <see cref="AttemptTimeout"/> for a part of a scan or of a read of many keys. Such a read may
    /// be queued behind others, and an early retry would only run it twice.</summary>
    public TimeSpan ScanTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The most watches that may wait for changes at once. Further watches are answered with
    /// <see cref="Busy"/>.</summary>
    public int WatchesMax { get; init; } = 65_536;

    /// <summary>Replaces <see cref="AttemptTimeout"/> for a long poll, which is answered only when something changes.
    /// The poll is sent again after this time.</summary>
    public TimeSpan WatchTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The base delay of the backoff after a retryable reply. It doubles with each attempt, up to
    /// <see cref="RetryPauseMax"/>.</summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromMilliseconds(10);

    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the longest backoff after a reply. The last step of a shard's move takes some tens of
    /// milliseconds, and a transaction locks its keys for about as long, so a longer backoff would only add
    /// latency.</summary>
    /// <param name="attempts">The number of attempts so far.</param>
    internal TimeSpan PauseMaxAfter(KvReply reply, int attempts)
    {
        var pause = reply switch
        {
            WrongShard when attempts <= EagerAttemptsMax => RetryPause,
            WrongShard or KeyLocked => RetryPause * 4,
            Busy busy when busy.RetryAfter <= RetryPause => RetryPause * 4,
            _ => RetryPauseMax,
        };
        return pause < RetryPauseMax ? pause : RetryPauseMax;
    }

    /// <summary>Caps the time allowed for a request that may lock keys at <see cref="SessionLifetime"/>, because shards
    /// remember an aborted transaction only for a limited time.</summary>
    internal TimeSpan DeadlineOf(KvRequest request, TimeSpan wanted) =>
        request.Type.Has(RequestTraits.MayLockKeys) && wanted > SessionLifetime ? SessionLifetime : wanted;

    /// <summary>Returns the timeout of one attempt. A large request takes longer, and resending it would add to the
    /// load that delayed it. So an attempt gets another <see cref="AttemptTimeout"/> for each half mebibyte, up to
    /// three in all.</summary>
    /// <param name="bytes">The size of the encoded request.</param>
    /// <param name="attempt">The number of the attempt, from 1.</param>
    internal TimeSpan TimeoutOf(KvRequest request, int bytes, int attempt, LinkMap links) => request switch
    {
        // Each retry of these is logged, so retries at a fixed rate would keep a slow group busy forever.
        _ when request.Type.Has(RequestTraits.LoggedPerCopy) || request is ReleaseLock { RevokesWriter: true } =>
            AttemptTimeoutOn(links) * (1 << Math.Min(attempt - 1, DoublingsMax)),
        { IsLongRead: true } => ScanTimeout,
        { MayBeHeld: true } => WatchTimeout,
        _ => AttemptTimeoutOn(links) * Math.Min(1 + (bytes >> 19), 3),
    };

    /// <summary>How long shards keep a session. The router opens a new session after half of this time, so that its
    /// writes do not meet an expired one.</summary>
    public TimeSpan SessionLifetime { get; init; } = TimeSpan.FromHours(1);
}
