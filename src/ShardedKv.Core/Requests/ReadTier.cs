using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// The consistency level of a read. Weaker tiers can return older data, but are cheaper and can be served without a
/// leader.
/// </summary>
public abstract record ReadTier
{
    private ReadTier()
    {
    }

    /// <summary>
    /// The read sees every write that was acknowledged before it started. The leader serves it after confirming its
    /// leadership with a majority. This is the default.
    /// </summary>
    public static ReadTier Linearizable { get; } = new LinearizableTier();

    /// <summary>
    /// Like <see cref="Linearizable"/>, but the leader relies on a time lease instead of contacting a majority. The
    /// read can be stale if the nodes' clocks drift by more than <c>sharded-kv.raft.lease-clock-drift-percent-max</c>.
    /// </summary>
    /// <remarks>That setting is off by default, and such reads are then served as <see cref="Linearizable"/>.</remarks>
    public static ReadTier Lease { get; } = new LeaseTier();

    /// <summary>
    /// Any replica serves the read from the data that it has, which can be arbitrarily old. A later read can return an
    /// older value than an earlier one.
    /// </summary>
    public static ReadTier Eventual { get; } = new EventualTier();

    /// <summary>The same tier, with only this shard's part of a session token.</summary>
    internal ReadTier ForShard(ShardId shard) =>
        this is SessionTier { Token: var token } ? Session(token.Only(shard)) : this;

    /// <summary>The same tier, with only these shards' part of a session token.</summary>
    internal ReadTier ForShards(IEnumerable<ShardId> shards) => this is SessionTier { Token: var token }
        ? Session(SessionToken.FromMarks(shards.Select(shard => new ShardMark(shard, token.Of(shard))), cluster: null))
        : this;

    /// <summary>
    /// True if a follower may serve the read, which is the case for <see cref="Session"/>, <see cref="Bounded"/> and
    /// <see cref="Eventual"/>.
    /// </summary>
    public bool AnyReplica => this is SessionTier or BoundedTier or EventualTier;

    /// <summary>
    /// The read sees at least everything that <paramref name="token"/> has seen in the key's shard. This gives
    /// read-your-writes and monotonic reads. Any replica that is recent enough can serve it.
    /// </summary>
    /// <param name="token">
    /// The session's token. Update it from every reply with <see cref="SessionToken.With"/>.
    /// </param>
    public static ReadTier Session(SessionToken token) => new SessionTier(token);

    /// <summary>
    /// The read sees every write that was committed more than <paramref name="stalenessMax"/> ago. Any replica that is
    /// recent enough can serve it.
    /// </summary>
    /// <param name="stalenessMax">From 1 millisecond to one day. Fractions of a millisecond are ignored.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="stalenessMax"/> is outside that range.</exception>
    public static ReadTier Bounded(TimeSpan stalenessMax) => BoundedTier.IsBound(stalenessMax)
        ? new BoundedTier(stalenessMax)
        : throw new ArgumentOutOfRangeException(
            nameof(stalenessMax), stalenessMax, "The staleness bound must be between 1 ms and one day.");

    /// <summary>The type of <see cref="Linearizable"/>, for pattern matching.</summary>
    public sealed record LinearizableTier : ReadTier;

    /// <summary>The type of <see cref="Lease"/>, for pattern matching.</summary>
    public sealed record LeaseTier : ReadTier;

    /// <summary>The type that <see cref="Session"/> returns, for pattern matching.</summary>
    public sealed record SessionTier(SessionToken Token) : ReadTier;

    /// <summary>The type that <see cref="Bounded"/> returns, for pattern matching.</summary>
    public sealed record BoundedTier : ReadTier
    {
        internal BoundedTier(TimeSpan stalenessMax) => StalenessMax = stalenessMax;

        /// <summary>The largest allowed staleness: one day.</summary>
        public static TimeSpan StalenessBoundMax { get; } = TimeSpan.FromDays(1);

        /// <summary>How far the read may lag behind the committed writes.</summary>
        public TimeSpan StalenessMax { get; }

        /// <summary>Returns true if <paramref name="staleness"/> is from 1 millisecond to one day.</summary>
        public static bool IsBound(TimeSpan staleness) => staleness >= TimeSpan.FromMilliseconds(1) && staleness <= StalenessBoundMax;
    }

    /// <summary>The type of <see cref="Eventual"/>, for pattern matching.</summary>
    public sealed record EventualTier : ReadTier;
}
