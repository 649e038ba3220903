using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Simulation.Nodes;

/// <summary>What an operator asked of one replica, until its one answer.</summary>
internal sealed class OperatorOrders(ReplicaContext context)
{
    private readonly Dictionary<MembershipTag, Action<MembershipAnswer>> _changes = [];
    private readonly Dictionary<TransferTag, Action<TransferAnswer>> _transfers = [];
    private int _handOvers;

    public int Waiting => _changes.Count + _transfers.Count + _handOvers;

    /// <summary>The one under way; null: none is.</summary>
    public TransferTag? Transfer => _transfers.Count == 0 ? null : _transfers.Keys.First();

    public void ChangeMembers(Membership target, Action<MembershipAnswer> answered)
    {
        _changes.Add(context.Replica.ChangeMembers(target), answered);
    }

    public void TransferLeadership(ReplicaId target, Action<TransferAnswer> answered)
    {
        _transfers.Add(context.Replica.TransferLeadership(target), answered);
    }

    /// <summary>A transfer that the controller wants. Nobody waits for its outcome.</summary>
    public void HandOver(ReplicaId to) => _handOvers += context.Replica.HandOver(to) ? 1 : 0;

    public void Answer(AnswerMembership answer)
    {
        if (_changes.Remove(answer.Tag, out var answered))
        {
            answered(answer.Answer);
        }
        else if (context.World.Trace.IsOn)
        {
            context.Trace.Line(context.Who, $"{answer.Tag} towards its placement: {answer.Answer}");
        }
    }

    public void Answer(AnswerTransfer answer)
    {
        if (_transfers.Remove(answer.Tag, out var answered))
        {
            answered(answer.Answer);
        }
        else
        {
            Invariant.Holds(_handOvers-- > 0, "a transfer's outcome comes once");
        }
    }
}
