using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Tells a replica to halt its group for a recovery.</summary>
/// <param name="TakeOverIn">Null asks the leader to propose the halt. Otherwise the replica makes itself the only
/// member of its group, provided that it is still in this term. A takeover raises the term, so a late duplicate of the
/// order has no effect.</param>
internal sealed record HaltOrder(GroupId Group, ReplicaId Replica, long Recovery, Term? TakeOverIn);

/// <summary>Performs one replica's part in a recovery from a lost majority: it halts the group when ordered to, and
/// resumes it once the recovered state of the meta group has arrived. <c>GroupReplica</c> owns it and makes all
/// calls.</summary>
internal sealed class GroupRecovery(GroupId group, RaftDriver driver, Action<ReadOnlyMemory<byte>> propose)
{
    /// <summary>The interval at which the command to resume is retried, because a proposal may be refused or be lost
    /// with its leader.</summary>
    private const long RetryMilliseconds = 500;

    private MonotonicTime? proposedAt;

    /// <summary>The highest commit index that a leader has reported since this replica started. It can lie beyond the
    /// replica's own log, and then shows how many entries that log lacks.</summary>
    public LogIndex KnownCommit { get; private set; }

    /// <summary>Whether the group may change its configuration, shards and members according to this state of the meta
    /// group. It must not while it is halted, or if the state is older than the group's last recovery.</summary>
    public static bool MayApply(RecoveryMark mark, MetaState? cluster) =>
        !mark.IsHalted && mark.ResumedBy <= (cluster?.Recovery?.Number ?? 0);

    /// <summary>Updates <see cref="KnownCommit"/> from an incoming Raft message.</summary>
    public void ObserveCommit(Message message)
    {
        var commit = message switch
        {
            AppendEntries append => append.Commit,
            InstallSnapshot install => install.Snapshot.Position.Index,
            _ => LogIndex.Zero,
        };
        KnownCommit = commit > KnownCommit ? commit : KnownCommit;
    }

    /// <summary>Carries out an order to halt. An order is ignored if another recovery has overtaken its run, because
    /// that run has ended and would never resume the group.</summary>
    public void Halt(HaltOrder order, MetaState? cluster)
    {
        var status = driver.Status;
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
            driver.TakeOver(new HaltGroup(order.Recovery, IsRolledBack: true).Encode());
        }
    }

    /// <summary>Proposes to resume a halted group, if this replica is the leader and its node has the state that the
    /// recovery built.</summary>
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
        propose(resume.Encode(Math.Min(cluster.FeatureLevel, FeatureLevels.Known)));
    }
}
