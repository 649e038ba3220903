using ShardedKv.Core.Groups;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Tells a replica to halt its group for a recovery.</summary>
/// <param name="TakeOverIn">Null asks the leader to log it. Otherwise the replica becomes its group's only member, if
/// it is still in this term. Taking over raises the term, so a late copy of the order does nothing.</param>
internal sealed record HaltOrder(GroupId Group, ReplicaId Replica, long Recovery, Term? TakeOverIn);

/// <summary>One replica's part in recoveries from a lost majority.</summary>
internal sealed class GroupRecovery(GroupId group, ReplicaLife life, Action<ReadOnlyMemory<byte>> propose)
{
    /// <summary>A proposal may be refused, or lost with its leader.</summary>
    private const long RetryMilliseconds = 500;

    private MonotonicTime? proposedAt;

    /// <summary>The highest index that a leader has called committed since this replica started. It can lie beyond the
    /// replica's own log, which shows how much that lacks.</summary>
    public LogIndex KnownCommit { get; private set; }

    /// <summary>Whether the group may change its configuration, its shards and its members as a state of the meta group
    /// says. A state from before the group's last recovery says nothing about it.</summary>
    public static bool MayFollow(RecoveryMark mark, MetaState? cluster) =>
        !mark.IsHalted && mark.ResumedBy <= (cluster?.Recovery?.Number ?? 0);

    public void Hear(Message message)
    {
        var commit = message switch
        {
            AppendEntries append => append.Commit,
            InstallSnapshot install => install.Snapshot.Position.Index,
            _ => LogIndex.Zero,
        };
        KnownCommit = commit > KnownCommit ? commit : KnownCommit;
    }

    /// <summary>An order can arrive long after its run has lost to another one and ended. Nobody would resume the
    /// group then, so such an order is ignored.</summary>
    public void Halt(HaltOrder order, MetaState? cluster)
    {
        var status = life.Status;
        if (order.Replica != status.Self || cluster?.Recovery?.HasOvertaken(order.Recovery) == true)
        {
            return;
        }

        if (order.TakeOverIn is null)
        {
            propose(new HaltGroup(order.Recovery, IsRolledBack: false).Encode());
        }
        else if (order.TakeOverIn == status.Term)
        {
            life.TakeOver(new HaltGroup(order.Recovery, IsRolledBack: true).Encode());
        }
    }

    /// <summary>The leader resumes a halted group once its node follows the state that the recovery has built.
    /// </summary>
    public void ResumeWhenDue(RecoveryMark mark, MetaState cluster, ReplicaStatus status, MonotonicTime now)
    {
        if (status.Role != ReplicaRole.Leader || !mark.IsHalted
            || cluster.Recovery is not { } recovery || recovery.Number != mark.HaltedBy
            || cluster.Placements.GetValueOrDefault(group)?.Find(status.Self) is null
            || now.Milliseconds - proposedAt?.Milliseconds < RetryMilliseconds)
        {
            return;
        }

        proposedAt = now;
        var next = new ApplyConfiguration(cluster.ConfigurationOf(recovery.Configuration)!, cluster.Limits);
        var resume = new ResumeGroup(recovery.Number, next, recovery.ShardsAtRisk, recovery.RevisionFloor)
        {
            IncompleteShards = recovery.IncompleteShards,
        };
        propose(resume.Encode());
    }
}
