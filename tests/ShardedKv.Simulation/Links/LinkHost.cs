using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;

namespace ShardedKv.Simulation.Links;

/// <summary>The links of one process of a node or a client node.</summary>
internal sealed class LinkHost
{
    private readonly SortedDictionary<int, SimulatedLink> _links = [];
    private readonly World _world;
    private LinkMap _map;

    public LinkHost(World world, LinkMesh mesh, int number)
    {
        (Number, IsClient) = (number, number >= world.Nodes.Count);
        (_world, _map) = (world, new LinkMap(mesh.NameOf(number)));
        foreach (var peer in mesh.Hosts.Where(peer => peer != number && (!IsClient || peer < world.Nodes.Count)))
        {
            _links[peer] = new SimulatedLink(world, mesh, this, peer);
        }
    }

    /// <summary>The number of its endpoint.</summary>
    public int Number { get; }

    public bool IsClient { get; }

    public NodeName Name => Map.Self;

    public bool IsUp { get; set; } = true;

    /// <summary>Every link looks at a change of the routes.</summary>
    public LinkMap Map
    {
        get => _map;
        set
        {
            if (value.RoutesVersion != _map.RoutesVersion)
            {
                _world.Time.After(TimeSpan.Zero, LookAtRoutes);
            }

            _map = value;
        }
    }

    public IEnumerable<SimulatedLink> Links => _links.Values;

    public SimulatedLink LinkTo(int peer) => _links[peer];

    /// <summary>Takes an item that has come over a connection, and passes it on if it is for another host.</summary>
    public void Receive(int from, LinkItem item)
    {
        var place = item.Path.IndexOf(Number);
        if (place < 0 || place == item.Path.Length - 1)
        {
            LinkTo(place < 0 ? from : item.Path[0]).Take(item);
        }
        else if (!IsClient)
        {
            LinkTo(item.Path[place + 1]).Relay(item);
        }
    }

    private void LookAtRoutes()
    {
        foreach (var link in Links.Where(_ => IsUp))
        {
            link.Look();
        }
    }
}
