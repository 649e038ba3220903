using System.Collections.Immutable;

namespace ShardedKv.Actors.Status;

/// <summary>What is left to do after a recovery from a lost majority.</summary>
/// <param name="IsUnfinished">A recovery has halted groups and not resumed them. If none is running, run it again.
/// </param>
/// <param name="LostNodes">The nodes that were given up, and have not joined again with an empty data directory.
/// </param>
/// <param name="ShortGroups">The groups that have fewer replicas than they had before.</param>
public sealed record RecoveryRow(bool IsUnfinished, ImmutableArray<string> LostNodes, ImmutableArray<int> ShortGroups);
