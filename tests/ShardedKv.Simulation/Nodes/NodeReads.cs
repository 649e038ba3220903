using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Nodes;

/// <summary>The rounds in which one process confirms the gets of all groups that it leads.</summary>
internal sealed class NodeReads(World world, SimulatedNode node, long firstRound)
{
    private readonly SharedRounds<(Action Show, Action GiveUp)> _rounds = new(firstRound);
    private readonly SeededRandom _chances = world.Source($"rounds {node.Number} {firstRound}");

    public bool TryAdd(LeadClaim claim, TermCheck? sender, Action show, Action giveUp)
    {
        var isAdded = _rounds.TryAdd(claim, (show, giveUp), valueBytes: 0, sender);
        _rounds.TakeReady()?.ForEach(read => read.Show());
        Flush();
        return isAdded;
    }

    public void Receive(TermChecksPacket packet)
    {
        if (!packet.IsAnswer)
        {
            Send(packet.From, packet.Round, isAnswer: true, [.. packet.Checks.Where(check => node.Find(check.Group)?.Agrees(check) == true)]);
            return;
        }

        List<(Action Show, Action GiveUp)> confirmed = [];
        _rounds.Answered(packet.Round, packet.Checks, confirmed);
        Flush();
        confirmed.ForEach(read => read.Show());
    }

    public void Tick()
    {
        List<(Action Show, Action GiveUp)> unconfirmed = [];
        _rounds.Links = world.Links?.MapAt(node.Number) ?? _rounds.Links;
        _rounds.AbandonTimedOut(node.Clock.Now, unconfirmed);
        Flush();
        unconfirmed.ForEach(read => read.GiveUp());
    }

    private void Flush()
    {
        if (_rounds.Begin(node.Clock.Now) is var (round, questions))
        {
            foreach (var checks in questions.GroupBy(check => node.Find(check.Group)?.NodeOf(check.Voter)).Where(checks => checks.Key is not null))
            {
                Send(checks.Key!.Number, round, isAnswer: false, [.. checks]);
            }
        }
    }

    /// <summary>The messages have chances of their own, so that a round that is only judged changes nothing else.
    /// </summary>
    private void Send(int to, long round, bool isAnswer, TermCheck[] checks) =>
        world.Network.Send(node.Number, to, new TermChecksPacket(node.Number, round, isAnswer, checks), _chances);
}
