using System.Collections.Immutable;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>The hashes of a store right after one log entry. Checkpoints are compared by content, and healthy replicas
/// of a group have equal checkpoints at equal indexes.</summary>
/// <param name="Sections">The hashes, ordered by section.</param>
internal sealed record StateCheckpoint(LogIndex At, ImmutableArray<SectionHash> Sections)
{
    public bool Equals(StateCheckpoint? other) =>
        other is not null && At == other.At && Sections.AsSpan().SequenceEqual(other.Sections.AsSpan());

    public override int GetHashCode() => HashCode.Combine(At, Sections.Length);

    /// <summary>Lists the sections that have different hashes in the two checkpoints, or that only one of them
    /// has.</summary>
    public ImmutableArray<StateSection> DiffersIn(StateCheckpoint other) =>
        [.. Sections.Except(other.Sections).Union(other.Sections.Except(Sections)).Select(s => s.Section).Distinct()
            .Order(StateSection.Order)];
}
