using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Keeps a read-only node's <see cref="StandbyRecord"/> up to date in memory. It is not thread-safe.</summary>
internal sealed class StandbyRecorder(StandbyRecord saved)
{
    /// <summary>When each group's replica was last caught up. Each group has its own time, because under load there may
    /// be no moment at which all have caught up.</summary>
    private readonly Dictionary<GroupId, long> caughtUpAt = [];

    public StandbyRecord Record { get; private set; } = saved;

    /// <summary>Records that the node has heard from a voter, and which of the replicas that this voter leads have
    /// caught up.</summary>
    public void RecordContact<TActor>(NodeName voter, long time, MetaState meta, LocalReplicas<TActor> replicas)
        where TActor : class
    {
        foreach (var replica in replicas.All)
        {
            if (replica.CurrentReport is { ReadOnlyProgress.LacksEntries: false } && replica.Leader == voter)
            {
                caughtUpAt[replica.Group] = time;
            }
        }

        var oldest = meta.Placements.Keys.Select(group => caughtUpAt.GetValueOrDefault(group)).DefaultIfEmpty().Min();
        Record = Record with
        {
            Contacts = Record.Contacts.SetItem(voter.Value, time),
            CaughtUpAt = oldest > 0 ? oldest : Record.CaughtUpAt,
        };
    }

    /// <summary>Records the commit position of every replica. A replica that has not reported keeps its old
    /// position.</summary>
    public void RecordCommits<TActor>(LocalReplicas<TActor> replicas)
        where TActor : class
    {
        foreach (var replica in replicas.All)
        {
            if (replica.Report?.ReadOnlyProgress is { Committed: var position }
                && position != Record.CommitOf(replica.Group, replica.Replica))
            {
                Record = Record with { Commits = Record.Commits.SetItem(replica.Group, (replica.Replica, position)) };
            }
        }
    }

    /// <summary>Forgets the nodes and groups that the cluster no longer has.</summary>
    public void ForgetRemoved(MetaState meta)
    {
        foreach (var node in Record.Contacts.Keys.Where(name => !meta.Nodes.ContainsKey(new NodeName(name))))
        {
            Record = Record with { Contacts = Record.Contacts.Remove(node) };
        }

        foreach (var group in Record.Commits.Keys.Where(meta.IsDissolved))
        {
            Record = Record with { Commits = Record.Commits.Remove(group) };
            caughtUpAt.Remove(group);
        }
    }
}
