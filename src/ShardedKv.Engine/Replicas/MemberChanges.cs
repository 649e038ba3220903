using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Core.Members;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Changes a group's members and its leader, at the replica that leads it: towards the placement, as <see cref="MembershipReconciler"/> says, and as an operator wants.</summary>
internal sealed class MemberChanges(ReplicaLife life, int lagMax)
{
    private readonly MembershipReconciler reconciler = new(lagMax);
    private MembershipTag? reconciling;
    private long changes;
    private long transfers;

    public long PlacementVersion => reconciler.PlacementVersion;

    public void Follow(Placement? placement) => reconciler.Follow(placement);

    /// <summary>The next step towards the placement, if it is time for one.</summary>
    public void Reconcile(ReplicaStatus status, MonotonicTime now)
    {
        if (reconciler.Next(status, now) is { } target)
        {
            reconciling = Change(target);
        }
    }

    public void Answered(AnswerMembership answer)
    {
        if (answer.Tag == reconciling)
        {
            reconciler.Answered(answer.Answer);
        }
    }

    public MembershipTag Change(Membership target)
    {
        var tag = new MembershipTag(++changes);
        life.ChangeMembers(tag, target);
        return tag;
    }

    public bool HandOver(ReplicaId to, GroupDisks disks)
    {
        if (!reconciler.MayHandOver(life.Status, to, disks))
        {
            return false;
        }

        Transfer(to);
        return true;
    }

    public TransferTag Transfer(ReplicaId to)
    {
        var tag = new TransferTag(++transfers);
        life.TransferLeadership(tag, to);
        return tag;
    }
}
