using System.Collections.Immutable;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Core.Life;

/// <summary>One durable write to a replica's journal. Replaying all events in order restores the replica's Raft state;
/// see <see cref="RaftReplay"/>.</summary>
/// <param name="HardState">The term and vote. Every event has them in full, so only the newest event matters.</param>
/// <param name="Entries">Consecutive entries. If the log already has the first one's index, it is truncated before that
/// index.</param>
/// <param name="Start">The new start of the log, or null if it is unchanged.</param>
internal sealed record ReplicaEvent(HardState HardState, ImmutableArray<Entry> Entries, StartChange? Start = null)
{
    public bool Equals(ReplicaEvent? other) =>
        other is not null && HardState == other.HardState && Start == other.Start
        && Entries.SequenceEqual(other.Entries);

    public override int GetHashCode() => HashCode.Combine(HardState, Start, Entries.Length);
}
