using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Members;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Replicas;

/// <summary>Starts membership changes and leadership transfers at a group's leader. They come from
/// <see cref="MembershipReconciler"/>, which moves the group towards its placement, or from explicit
/// requests.</summary>
internal sealed class MemberChanges(RaftDriver driver, int lagMax)
{
    private readonly MembershipReconciler reconciler = new(lagMax);
    private MembershipTag? reconciling;
    private long changes;
    private long transfers;

    public long PlacementVersion => reconciler.PlacementVersion;

    public void ApplyPlacement(Placement? placement) => reconciler.Update(placement);

    /// <summary>Proposes the next membership change towards the placement, if one is due.</summary>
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
        driver.ChangeMembers(tag, target);
        return tag;
    }

    public bool HandOver(ReplicaId to, GroupDisks disks)
    {
        if (!reconciler.MayHandOver(driver.Status, to, disks))
        {
            return false;
        }

        Transfer(to);
        return true;
    }

    public TransferTag Transfer(ReplicaId to)
    {
        var tag = new TransferTag(++transfers);
        driver.TransferLeadership(tag, to);
        return tag;
    }
}
