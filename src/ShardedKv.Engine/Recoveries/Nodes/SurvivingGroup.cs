using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Summarizes the surviving replicas of one group: whether they have a majority, which of them leads, and
/// which has the newest log.</summary>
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

        // It is not enough to count the survivors among a candidate's members, because its membership may be outdated.
        // One of those members then has a longer log, and would not vote for it.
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

    /// <summary>The group's replicas on surviving nodes, whether they are running or not.</summary>
    public ImmutableArray<ReplicaSurvey> Hosted { get; }

    /// <summary>The running replica with the newest log, or null if none runs. Among equal logs, a replica on a node
    /// that is not read-only is preferred.</summary>
    public ReplicaSurvey? MostAdvanced { get; }

    /// <summary>True if the survivors can elect a leader, which means that they have every committed entry.</summary>
    public bool HasMajority { get; }

    /// <summary>The current leader, or null unless the group has a leader with a majority among the
    /// survivors.</summary>
    public ReplicaSurvey? Leader { get; }

    /// <summary>The replica from which the group would continue, or null if no replica runs.</summary>
    public ReplicaSurvey? Source => Leader ?? MostAdvanced;

    /// <summary>True if the group still has every write that it acknowledged.</summary>
    public bool IsIntact => HasMajority && !Source!.State!.Mark.IsRolledBack;
}
