using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Bootstrap;

/// <summary>Nodes that look for a cluster long after it was founded.</summary>
public sealed class LaterFormationTests
{
    private static readonly MonotonicTime Now = new(1);

    [Fact]
    public void After_a_hundred_replaced_nodes_a_new_one_is_told_only_of_those_that_run()
    {
        var member = Start(Node(3), [Node(1), Node(2), Node(3)]);
        ImmutableArray<FirstNode> found = [];

        for (var number = 4; number <= 103; number++)
        {
            member.UpdatePeers([Node(number - 3), Node(number - 2)], hasEntered: true);
            var newcomer = Start(Node(number));
            found = Ask(newcomer, Node(number), member, Node(number - 1));
            member = newcomer;
        }

        Assert.Equal([Node(102), Node(100), Node(101)], found.AsEnumerable());
    }

    [Fact]
    public void A_wiped_sole_founder_is_not_in_its_own_list_even_after_a_restart()
    {
        var wiped = Node(1) with { Incarnation = new DirectoryId(Guid.AllBitsSet) };
        var member = Start(Node(2), [Node(1)]);
        member.UpdatePeers([Node(1)], hasEntered: true);

        Assert.Equal([Node(2)], Ask(Start(wiped), wiped, member, Node(2)).AsEnumerable());

        var kept = DiscoveryBootstrapRecord.None with { Decided = [Node(2)], IsFormed = true };
        var restarted = new DiscoveryBootstrap(wiped, total: 1, kept, isMember: false, Now);
        Assert.Equal([Node(2)], Ask(restarted, wiped, member, Node(2)).AsEnumerable());
    }

    [Fact]
    public void A_member_whose_peers_were_all_replaced_starts_as_soon_as_one_of_their_successors_answers()
    {
        var successor = Start(Node(7), [Node(5), Node(6)]);
        successor.UpdatePeers([Node(8)], hasEntered: true);

        var found = Ask(Start(Node(3), [Node(1), Node(2), Node(3)]), Node(3), successor, Node(7));

        Assert.Contains(Node(7), found);
    }

    private static FirstNode Node(int number) =>
        new(new NodeName($"n{number}"), new DirectoryId(new Guid(number, 0, 0, new byte[8])), $"host{number}:1");

    /// <param name="record">The nodes in its bootstrap record; null if its data directory is empty.</param>
    private static DiscoveryBootstrap Start(FirstNode self, FirstNode[]? record = null) =>
        new(self, total: 1, DiscoveryBootstrapRecord.None with { Decided = [.. record ?? []] }, record is not null,
            Now);

    /// <returns>The nodes that the asker starts with.</returns>
    private static ImmutableArray<FirstNode> Ask(
        DiscoveryBootstrap asker, FirstNode from, DiscoveryBootstrap asked, FirstNode to)
    {
        asked.Handle(from, new DiscoveryBootstrapMessage.Question(), Now);
        asker.Handle(to, Effects(asked).OfType<DiscoveryBootstrapEffect.Send>().Single().Message, Now);
        return Effects(asker).OfType<DiscoveryBootstrapEffect.Found>().Single().Nodes;
    }

    private static List<DiscoveryBootstrapEffect> Effects(DiscoveryBootstrap gathering)
    {
        var effects = new List<DiscoveryBootstrapEffect>();
        while (gathering.TryNextEffect(out var effect))
        {
            effects.Add(effect);
        }

        return effects;
    }
}
