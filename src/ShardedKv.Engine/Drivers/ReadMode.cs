using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Says how fresh a read must be, and how the replica ensures that. The static members create its only
/// cases.</summary>
internal abstract record ReadMode
{
    private ReadMode()
    {
    }

    /// <summary>A linearizable read that a quorum confirms (ReadIndex, thesis §6.4), so it does not depend on clocks. A
    /// replica that does not lead refuses it, with a hint at the leader.</summary>
    public static ReadMode Linearizable { get; } = new LinearizableMode();

    /// <summary>A linearizable read at any replica, including a learner. A replica that does not lead asks the leader
    /// for the read index, and serves the read once its own store has reached that index.</summary>
    public static ReadMode Forwarded { get; } = new ForwardedMode();

    /// <summary>A read under the leader's lease, which needs no round trip and is linearizable as long as clock drift
    /// stays within its bound. It is answered by <see cref="ServeLeaseReads"/>. If the leader holds no lease, or leases
    /// are off, it is handled like <see cref="Linearizable"/>.</summary>
    public static ReadMode Lease { get; } = new LeaseMode();

    /// <summary>A read of whatever the local store holds. Either the request itself checks that the data is new enough,
    /// or freshness does not matter.</summary>
    public static ReadMode Local { get; } = new LocalMode();

    /// <summary>A read at any replica whose store holds everything that was committed <paramref name="stalenessMax"/>
    /// ago.</summary>
    /// <remarks>The store is known to be current as of the time when this replica requested the newest read index that
    /// the store has reached. If that is too long ago, the replica requests a new index, and the read waits for that
    /// one request only.</remarks>
    /// <param name="stalenessMax">The maximum age, which must be positive. It is measured by the time that the replica
    /// was last given (<see cref="RaftDriver.TimeIs"/>), so the real age may be one tick more.</param>
    public static ReadMode Bounded(TimeSpan stalenessMax)
    {
        Invariant.Holds(stalenessMax > TimeSpan.Zero, "a bound of staleness is positive");
        return new BoundedMode(stalenessMax);
    }

    /// <summary>Returns the mode that provides a tier's guarantee at the replica that the router picks for that
    /// tier.</summary>
    public static ReadMode Of(ReadTier tier) => tier switch
    {
        ReadTier.LinearizableTier => Linearizable,
        ReadTier.LeaseTier => Lease,
        ReadTier.BoundedTier bounded => Bounded(bounded.StalenessMax),
        ReadTier.SessionTier or ReadTier.EventualTier => Local,
        _ => throw new InvariantException("every read tier is handled"),
    };

    internal sealed record LinearizableMode : ReadMode;

    internal sealed record ForwardedMode : ReadMode;

    internal sealed record LeaseMode : ReadMode;

    internal sealed record LocalMode : ReadMode;

    internal sealed record BoundedMode(TimeSpan StalenessMax) : ReadMode;
}
