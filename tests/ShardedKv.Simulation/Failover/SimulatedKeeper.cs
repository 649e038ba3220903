using ShardedKv.Core.Meta;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Simulation.Cluster;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;

namespace ShardedKv.Simulation.Failover;

/// <summary>A linearizable read of the meta group's state at its leader.</summary>
/// <param name="Answered">Gets null if the replica does not lead.</param>
internal sealed record KeeperRead(Action<MetaState?> Answered) : StateRead(ReadMode.Linearizable);

/// <summary>The <see cref="LeaseKeeper{TSender}"/> of one process of a node.</summary>
internal sealed class SimulatedKeeper(World world, SimulatedNode node, ClusterShell process, Func<Guid> newId)
{
    private readonly LeaseKeeper<SimulatedMember> _keeper = new(newId(), () => new RequestId(newId()));

    public void Heard(SimulatedMember member, RenewalMessage renewal)
    {
        _keeper.Links = world.Links?.MapAt(node.Number) ?? _keeper.Links;
        _keeper.ReceiveRenewal(member, renewal, node.Clock.Now);
        Read();
    }

    public void Elected(MetaState known)
    {
        Propose(_keeper.Elected(known.Verdicts, node.Clock.Now));
        Read();
    }

    public void Update(MetaState meta)
    {
        List<(SimulatedMember To, RenewalAnswerMessage Answer)> answers = [];
        _keeper.Committed(meta.Verdicts, node.Clock.Now, answers);
        Send(answers);
    }

    private void Read()
    {
        if (node.Find(MetaState.MetaGroup) is { } replica && _keeper.BeginRead(node.Clock.Now) is { } number)
        {
            process.Post(() =>
            {
                replica.ReportSilenceInVotes();
                var gap = replica.Status.LeaderGapMilliseconds;
                replica.Confirm(new KeeperRead(state => process.Post(() => Answered(number, state, gap))));
            });
        }
    }

    private void Answered(long number, MetaState? state, long leaderGap)
    {
        List<(SimulatedMember To, RenewalAnswerMessage Answer)> answers = [];
        if (state is null)
        {
            _keeper.ReadRefused(number);
        }
        else
        {
            Propose(_keeper.ReadConfirmed(number, state.Verdicts, leaderGap, node.Clock.Now, wall: 0, answers));
        }

        Send(answers);
        Read();
    }

    private void Propose(ReplaceVerdicts? change)
    {
        if (change is not null)
        {
            world.Trace.Line($"{node.Name}", $"proposes version {change.Next.Version} of the verdicts, with {change.Next.Newest}");
            process.Post(() => node.Find(MetaState.MetaGroup)?.Propose(MetaCommandCodec.Encode(change)));
        }
    }

    private void Send(List<(SimulatedMember To, RenewalAnswerMessage Answer)> answers)
    {
        foreach (var (member, answer) in answers)
        {
            var packet = new StepPacket(() => member.Receive(answer));
            world.Links?.Carries(node.Number, member.Endpoint, packet, isAnswer: true);
            world.Send(node, member.Endpoint, packet);
        }
    }
}
