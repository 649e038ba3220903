using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Links;

/// <summary>Brings one pattern of broken links after another. Each stays until its progress has been checked.</summary>
internal sealed class LinkNemesis(World world, LinkMesh mesh, SeededRandom random)
{
    /// <summary>Until then the nodes learn of each other's links.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan DialMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FlapMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ReturnMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(10);

    private bool _isOver;

    /// <summary>The node that is down; null if all run.</summary>
    public SimulatedNode? Dead { get; private set; }

    /// <summary>Client nodes have no links to each other.</summary>
    private List<(int One, int Other)> Pairs =>
    [
        .. from one in mesh.Hosts
           from other in mesh.Hosts
           where one < other && one < world.Nodes.Count
           select (one, other),
    ];

    public void Begin() => world.Time.After(FirstPause + random.UpTo(SimulatedLink.HelloInterval), Next);

    /// <summary>Runs the world until the last pattern has been checked and repaired.</summary>
    public void Finish() => world.Time.RunUntil(TimeSpan.MaxValue, () => _isOver);

    private void Next()
    {
        if (world.Time.Now >= world.FaultsEndAt)
        {
            Set("all are repaired", []);
            _isOver = true;
            return;
        }

        if (world.Scenario.Failover is not null)
        {
            BreakOneAlone();
            return;
        }

        switch (random.Next(11))
        {
            case 0 or 1:
                Set("one breaks", [random.Pick(Pairs)]);
                break;
            case 2:
                Set("several break", [.. random.Shuffled(Pairs).Take(2 + random.Next(world.Nodes.Count))]);
                break;
            case 3:
                Set("a bridge is left", AllButBridge());
                break;
            case 4:
                Set("a chain is left", AllButChain());
                break;
            case 5:
                var lonely = random.Pick(mesh.Hosts);
                Set("a host is cut off", Pairs.FindAll(pair => pair.One == lonely || pair.Other == lonely));
                break;
            case 6:
                Flap(random.Pick(Pairs), changes: 3 + random.Next(4));
                return;
            case 7 or 8 when Dead is null && Relays() is [_, ..] relays:
                Kill(random.Pick(relays));
                break;
            case 9:
                Relapse(random.Pick(Pairs));
                return;
            default:
                Set("one breaks at a leader", [AtLeader()]);
                break;
        }

        mesh.Progress.Watch(Next);
    }

    /// <summary>A lease is only promised to outlast one broken link. A repaired link carries nothing until it has been
    /// dialled again, so the next one breaks only after that.</summary>
    private void BreakOneAlone()
    {
        Set("all are repaired", []);
        world.Time.After(DialMax, () =>
        {
            Set("one breaks", [random.Pick(Pairs)]);
            mesh.Progress.Watch(Next);
        });
    }

    private (int One, int Other) AtLeader()
    {
        var leader = Faults.LinkFaults.LeaderNode(world, random)?.Number ?? 0;
        return random.Pick(Pairs.FindAll(pair => pair.One == leader || pair.Other == leader));
    }

    private List<(int One, int Other)> AllButBridge()
    {
        var bridge = random.Pick(world.Nodes).Number;
        var sides = mesh.Hosts.ToDictionary(host => host, _ => random.Next(2));
        return Pairs.FindAll(
            pair => pair.One != bridge && pair.Other != bridge && sides[pair.One] != sides[pair.Other]);
    }

    /// <summary>Each node keeps the links to its neighbours in a random row, and each client node keeps one link.
    /// </summary>
    private List<(int One, int Other)> AllButChain()
    {
        var row = random.Shuffled(world.Nodes.Select(node => node.Number));
        var kept = row.Zip(row.Skip(1))
            .Concat(mesh.Hosts.Skip(world.Nodes.Count).Select(client => (random.Pick(row), client)))
            .ToHashSet();
        return Pairs.FindAll(pair => !kept.Contains(pair) && !kept.Contains((pair.Other, pair.One)));
    }

    private void Flap((int One, int Other) pair, int changes)
    {
        Set("one flaps", changes % 2 == 0 ? [] : [pair]);
        if (changes > 1)
        {
            world.Time.After(random.UpTo(FlapMax), () => Flap(pair, changes - 1));
        }
        else
        {
            mesh.Progress.Watch(Next);
        }
    }

    /// <summary>A link breaks, is repaired, and breaks again as soon as one of its ends has returned to it.</summary>
    private void Relapse((int One, int Other) pair)
    {
        Set("one breaks for a moment", [pair]);
        world.Time.After(FlapMax, () =>
        {
            Set("all are repaired", []);
            var latest = world.Time.Now + ReturnMax;
            world.Time.Every(LookInterval, () =>
            {
                if (IsRelayed(pair.One, pair.Other) && IsRelayed(pair.Other, pair.One) && world.Time.Now < latest)
                {
                    return true;
                }

                Set("one breaks again", [pair]);
                mesh.Progress.Watch(Next);
                return false;
            });
        });

        bool IsRelayed(int host, int peer) => mesh.ProcessOf(host).LinkTo(peer).Relayed is not null;
    }

    private List<SimulatedNode> Relays() =>
    [
        .. mesh.Hosts.SelectMany(host => mesh.ProcessOf(host).Links)
            .SelectMany(link => link.Relayed?.Relays ?? []).Select(world.NodeOf),
    ];

    /// <summary>Either the process ends, which closes its connections, or the machine falls silent.</summary>
    private void Kill(SimulatedNode relay)
    {
        var process = mesh.ProcessOf(relay.Number);
        foreach (var link in random.Chance(50) ? process.Links : [])
        {
            link.Close();
        }

        world.Trace.Line("network", $"the relay {relay.Name} dies");
        (process.IsUp, Dead) = (false, relay);
        relay.Crash();
        mesh.Progress.Changed();
    }

    /// <summary>Breaks these links, each in one direction or both, and repairs everything else.</summary>
    private void Set(string what, List<(int One, int Other)> broken)
    {
        List<(int From, int To)> cuts = [];
        foreach (var (one, other) in broken)
        {
            var directions = random.Next(4);
            cuts.AddRange(directions == 0 ? [] : [(one, other)]);
            cuts.AddRange(directions == 1 ? [] : [(other, one)]);
        }

        var names = cuts.Select(cut => $"{mesh.NameOf(cut.From)}>{mesh.NameOf(cut.To)}");
        world.Trace.Line("network", $"of the links, {what}: {string.Join(" ", names)}");
        foreach (var (one, other) in Pairs)
        {
            mesh.WireOf(one, other).Cut(cuts.Contains((one, other)));
            mesh.WireOf(other, one).Cut(cuts.Contains((other, one)));
        }

        if (Dead is { } dead)
        {
            Dead = null;
            mesh.Start(dead.Number);
            dead.Start();
        }

        mesh.Progress.Changed();
    }
}
