using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>What the survivors have of one group.</summary>
internal sealed class SurvivingGroup
{
    /// <param name="isReadOnly">Whether a survivor is a read-only node.</param>
    public SurvivingGroup(GroupId id, IEnumerable<ReplicaSurvey> hosted, Func<NodeName, bool> isReadOnly)
    {
        Id = id;
        Hosted = [.. hosted];
        var running = Hosted.Where(replica => replica.State is not null)
            .OrderByDescending(replica => replica.State!.LastLog.Term)
            .ThenByDescending(replica => replica.State!.LastLog.Index)
            .ThenBy(replica => isReadOnly(replica.Node))
            .ThenBy(replica => replica.Replica)
            .ToList();
        MostAdvanced = running.FirstOrDefault();

        // Counting the survivors among a replica's members is not enough, because those members may be out of date.
        // Then one of them has a longer log, and would not vote for it.
        var electable = running.Where((candidate, place) =>
            candidate.State!.Members.IsQuorum(voter => running.Any(other => other.Replica == voter
                && (running.IndexOf(other) >= place || other.State!.LastLog == candidate.State.LastLog))))
            .ToList();
        HasMajority = electable.Exists(
            candidate => !isReadOnly(candidate.Node) || candidate.State!.Members.HasVoter(candidate.Replica));
        Leader = running.Where(replica => replica.State!.Leads && HasMajority)
            .Where(replica => replica.State!.Term == running.Max(other => other.State!.Term))
            .FirstOrDefault(
                replica => replica.State!.Members.IsQuorum(voter => running.Any(one => one.Replica == voter)));
    }

    public GroupId Id { get; }

    /// <summary>Its replicas on survivors, whether they run or not.</summary>
    public ImmutableArray<ReplicaSurvey> Hosted { get; }

    /// <summary>The running replica with the newest log, and a voter if several have it; null if none runs.</summary>
    public ReplicaSurvey? MostAdvanced { get; }

    /// <summary>The survivors can elect a leader, so they have every entry that was committed.</summary>
    public bool HasMajority { get; }

    /// <summary>Null while the group has none with a majority.</summary>
    public ReplicaSurvey? Leader { get; }

    /// <summary>The replica with which the group would go on; null if it is lost.</summary>
    public ReplicaSurvey? Source => Leader ?? MostAdvanced;

    /// <summary>It has every write that it has acknowledged.</summary>
    public bool IsIntact => HasMajority && !Source!.State!.Mark.IsRolledBack;
}
