using System.Collections.Immutable;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Placements;

/// <summary>Tells this node's placement, and the other nodes, what the replicas here know of leaders.</summary>
internal sealed class OwnLeaders(NodeName self, PeerTable peers, PlacementFeed placements)
{
    /// <summary>Groups that one hello names, since its length is bounded. Where a node leads more, they take turns.</summary>
    private const int HelloMax = 1_024;

    private int _turn;

    /// <summary>Now and then, and when this node has come to lead a group.</summary>
    public void Tell(IReadOnlyCollection<GroupLeader> known)
    {
        placements.Hear(known);
        var led = known.Where(leader => leader.Node == self).ToImmutableArray();
        if (led.Length > HelloMax)
        {
            _turn = (_turn + HelloMax) % led.Length;
            led = [.. led.Skip(_turn).Concat(led).Take(HelloMax)];
        }

        peers.TellAll(new LeadsAre(led));
    }
}
