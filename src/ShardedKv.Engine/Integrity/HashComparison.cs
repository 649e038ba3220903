using System.Collections.Immutable;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>The result of comparing replicas whose states differ at one log index. All subtypes are nested
/// here.</summary>
internal abstract record HashComparison(LogIndex At)
{
    /// <summary>A majority of the voters agrees on a state that differs from this replica's. This replica must stop
    /// serving.</summary>
    /// <param name="Sections">The sections in which this replica differs.</param>
    public sealed record SelfDiffers(
        LogIndex At, ImmutableArray<ReplicaId> Agreeing, ImmutableArray<StateSection> Sections) : HashComparison(At);

    /// <summary>A majority of the voters agrees with this replica. The listed replicas differ, and find that out from
    /// their own comparisons.</summary>
    public sealed record OthersDiffer(LogIndex At, ImmutableArray<ReplicaId> Replicas) : HashComparison(At);

    /// <summary>All voters have reported, but no majority agrees, so the correct state is unknown.</summary>
    public sealed record Undecided(LogIndex At, ImmutableArray<ReplicaId> Replicas) : HashComparison(At);
}
