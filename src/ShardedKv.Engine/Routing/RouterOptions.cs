using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Core.Routing;

/// <summary>Bounds and times of a router. All of them are local to the node and change no outcome of a command.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RouterOptions
{
    private const int DoublingsMax = 4;
    private const int EagerAttemptsMax = 8;

    /// <summary>A write travels to the leader and back, may be kept back for four round trips while its key is locked,
    /// and waits for the entry before it to be committed, and then for its own.</summary>
    private const int AttemptRoundTrips = 8;

    /// <summary>Between nearer nodes, the round that a parallel commit saves is worth less than its further log entries
    /// cost.</summary>
    private static readonly TimeSpan ParallelCommitRoundTripMin = TimeSpan.FromMilliseconds(3);

    /// <summary>Reads the current standing of this process's membership lease. Null without failover.</summary>
    internal Func<MemberStanding>? Standing { get; init; }

    /// <summary>The memory that requests are charged to. Null if they are not charged.</summary>
    internal IClientMemory? Memory { get; init; }

    /// <summary>The node is read-only, and does not pass writes on to the voters.</summary>
    internal bool RefusesWrites { get; init; }

    internal LaneLimits Lanes { get; init; } = new();

    /// <summary>Requests that may wait at once; the next one is answered Busy.</summary>
    public int RequestsMax { get; init; } = 65_536;

    /// <summary>
    /// How far a session's newest sequence may be ahead of its oldest unanswered one; beyond it the shard would have to
    /// keep more replies than it promises, so the next write is answered Busy.
    /// </summary>
    public int SessionSpanMax { get; init; } = 2_048;

    /// <summary>A replica that has not answered for this long is passed over and another one of the group is asked.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether <see cref="AttemptTimeout"/> grows with the round trips between the nodes.</summary>
    internal bool FitsAttemptTimeout { get; init; }

    internal TimeSpan AttemptTimeoutOn(LinkMap links) =>
        FitsAttemptTimeout ? links.Fit(AttemptTimeout, AttemptRoundTrips) : AttemptTimeout;

    /// <summary>Whether transactions over several shards try a parallel commit; null leaves it to the round trips.
    /// </summary>
    internal bool? ParallelCommits { get; init; }

    internal bool CommitsInParallel(LinkMap links) =>
        ParallelCommits ?? links.LongestRoundTrip >= ParallelCommitRoundTripMin;

    /// <summary>Scans under way at once, each a request to every group or shard; the next one waits. What they show is
    /// in memory until it is answered.</summary>
    public int ScansMax { get; init; } = 16;

    /// <summary>With more than 256 shards fewer scans run at once, so that their parts do not flood the replicas.</summary>
    internal int ScansMaxOver(int shards) => (int)Math.Min(ScansMax, Math.Max(2, 256L * ScansMax / shards));

    /// <summary>As <see cref="AttemptTimeout"/>, for a part of a scan, or one of many keys: it may wait for others, and asked again it would only be done twice.</summary>
    public TimeSpan ScanTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Watches that may wait at once for changes; the next one is answered Busy.</summary>
    public int WatchesMax { get; init; } = 65_536;

    /// <summary>As <see cref="AttemptTimeout"/>, for a question that is answered when something has changed: after it the same is asked again.</summary>
    public TimeSpan WatchTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The first pause after an answer that may be retried; it doubles up to <see cref="RetryPauseMax"/>.</summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromMilliseconds(10);

    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The last step of a shard's move takes some tens of milliseconds, and a transaction locks its keys for
    /// about as long. A longer pause would only add to the wait.</summary>
    /// <param name="attempts">So far.</param>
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

    /// <summary>Shards remember for a limited time that they have given a transaction up, so none goes on for longer than a session lives.</summary>
    internal TimeSpan DeadlineOf(KvRequest request, TimeSpan wanted) =>
        request.Type.Has(RequestTraits.MayLockKeys) && wanted > SessionLifetime ? SessionLifetime : wanted;

    /// <summary>A large request takes longer, and sending it again would add to the load that has delayed it. So an
    /// attempt gets another <see cref="AttemptTimeout"/> for each half mebibyte, and three of them at most.</summary>
    /// <param name="bytes">The size of the encoded request.</param>
    /// <param name="attempt">The number of the attempt, from 1.</param>
    internal TimeSpan TimeoutOf(KvRequest request, int bytes, int attempt, LinkMap links) => request switch
    {
        // Copies at a fixed rate would keep a slow group busy for good.
        _ when request.Type.Has(RequestTraits.LoggedPerCopy) || request.RevokedWriter is not null =>
            AttemptTimeoutOn(links) * (1 << Math.Min(attempt - 1, DoublingsMax)),
        { IsLongRead: true } => ScanTimeout,
        { MayBeHeld: true } => WatchTimeout,
        _ => AttemptTimeoutOn(links) * Math.Min(1 + (bytes >> 19), 3),
    };

    /// <summary>How long shards keep a session; the router opens a new one at half of it, so that no request of its own meets an expired one.</summary>
    public TimeSpan SessionLifetime { get; init; } = TimeSpan.FromHours(1);
}
