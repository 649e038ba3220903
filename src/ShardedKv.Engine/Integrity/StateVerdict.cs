using System.Collections.Immutable;
using ShardedKv.Raft;

namespace ShardedKv.Core.Integrity;

/// <summary>What replicas' states at one index say of each other. Closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record StateVerdict(LogIndex At)
{
    /// <summary>A majority of the voters agrees on another state than this replica's, which must serve no more.</summary>
    /// <param name="Sections">Where it differs.</param>
    public sealed record SelfDiffers(LogIndex At, ImmutableArray<ReplicaId> Agreeing, ImmutableArray<StateSection> Sections) : StateVerdict(At);

    /// <summary>A majority agrees with this replica; these do not, and find so themselves.</summary>
    public sealed record OthersDiffer(LogIndex At, ImmutableArray<ReplicaId> Replicas) : StateVerdict(At);

    /// <summary>All voters have reported and no majority agrees: nobody can say who is right.</summary>
    public sealed record Undecided(LogIndex At, ImmutableArray<ReplicaId> Replicas) : StateVerdict(At);
}
