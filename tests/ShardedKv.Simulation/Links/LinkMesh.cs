using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Links;

/// <summary>Carries all packets of a world with <see cref="Scenario.Links"/>. A host is a node or a client node, and
/// has the number of its endpoint.</summary>
internal sealed class LinkMesh
{
    private readonly World _world;
    private readonly Action<int, Packet> _deliver;
    private readonly SeededRandom _random;
    private readonly Dictionary<(int From, int To), Wire> _wires = [];
    private readonly Dictionary<int, LinkHost> _processes = [];
    private readonly Dictionary<NodeName, int> _numbers;

    public LinkMesh(World world, LinkProfile profile, Action<int, Packet> deliver)
    {
        (_world, _deliver, _random) = (world, deliver, world.Source("wires"));
        Hosts = [.. Enumerable.Range(0, world.Network.Endpoints).Where(endpoint => HostOf(endpoint) == endpoint)];
        _numbers = Hosts.ToDictionary(NameOf);
        foreach (var (from, to) in Hosts.SelectMany(from => Hosts.Select(to => (from, to))))
        {
            _wires[(from, to)] = new Wire(world.Time, _random, profile.RoundTrip(from, to));
        }

        Progress = new ProgressCheck(world, this);
        Faults = new LinkNemesis(world, this, world.Source("link faults"));
        world.Network.Carrier = Send;
        foreach (var host in Hosts)
        {
            Start(host);
        }
    }

    public IReadOnlyList<int> Hosts { get; }

    public ProgressCheck Progress { get; }

    public LinkNemesis Faults { get; }

    public int HostOf(int endpoint) =>
        endpoint - _world.Nodes.Count is >= 0 and < LinkProfile.RegionsOfNodes and var node ? node : endpoint;

    public NodeName NameOf(int host) =>
        host < _world.Nodes.Count ? _world.Nodes[host].Name : new NodeName($"c{host - _world.Nodes.Count + 1}");

    public int NumberOf(NodeName host) => _numbers[host];

    public Wire WireOf(int from, int to) => _wires[(from, to)];

    /// <summary>The host's newest process, which may have ended.</summary>
    public LinkHost ProcessOf(int host) => _processes[host];

    /// <summary>What the endpoint's process knows of the links.</summary>
    public LinkMap MapAt(int endpoint) => ProcessOf(HostOf(endpoint)).Map;

    public void Start(int host)
    {
        var process = _processes[host] = new LinkHost(_world, this, host);
        var first = _random.UpTo(SimulatedLink.HelloInterval);
        foreach (var link in process.Links)
        {
            _world.Time.After(first, link.LookAround);
        }
    }

    /// <summary>A lease's renewal, or the answer to one, is about to be sent between these endpoints.</summary>
    public void Carries(int from, int to, Packet packet, bool isAnswer)
    {
        if (HostOf(from) != HostOf(to))
        {
            ProcessOf(HostOf(from)).LinkTo(HostOf(to)).Carries(() => _world.Network.Send(from, to, packet), isAnswer);
        }
    }

    /// <summary>Has the host's region, if it has one, send again what it has sent to the peer.</summary>
    public void TellRegion(LinkHost host, int peer)
    {
        foreach (var (number, region) in _world.Regions.Index())
        {
            if (HostOf(_world.Nodes.Count + number) == host.Number && peer < _world.Nodes.Count)
            {
                _world.Time.After(TimeSpan.Zero, () => region.NodeLost(NameOf(peer)));
            }
        }
    }

    public void Deliver(int endpoint, Packet packet) => _deliver(endpoint, packet);

    private void Send(int from, int to, Packet packet)
    {
        var (sender, receiver) = (ProcessOf(HostOf(from)), HostOf(to));
        if (sender.IsUp && sender.Number == receiver)
        {
            WireOf(receiver, receiver).Send(() => Deliver(to, packet));
        }
        else if (!(sender.IsUp && sender.LinkTo(receiver).TrySend(to, packet)) && packet is RequestPacket request)
        {
            var refusal = Replies.To(request, new Unavailable($"node {NameOf(receiver)} is not connected"));
            WireOf(sender.Number, sender.Number).Send(() => Deliver(from, refusal));
        }
    }
}
