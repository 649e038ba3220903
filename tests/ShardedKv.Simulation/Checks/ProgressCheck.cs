using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.Raft;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Links;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Checks;

/// <summary>A group with a connected majority serves everybody who can reach that majority, from five seconds after
/// the last change of the faults. Who is connected follows from the faults alone.</summary>
internal sealed class ProgressCheck(World world, LinkMesh mesh)
{
    private static readonly TimeSpan TakesEffectAfter = TimeSpan.FromSeconds(5);

    /// <summary>For so long after that, the faults stay until each request that has begun is answered.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MessageMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WorkMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private readonly SeededRandom _random = world.Source("progress");
    private readonly Errands _errands = new(world, world.Source("errands"));
    private readonly List<(string What, TimeSpan Due)> _open = [];
    private TimeSpan _changedAt;

    public void Changed() => _changedAt = world.Time.Now;

    /// <summary>Checks the faults as they are now.</summary>
    /// <param name="then">Called when they may change again.</param>
    public void Watch(Action then)
    {
        world.Time.After(TakesEffectAfter, () =>
        {
            SendMessages();
            if (world.Scenario.Failover is null)
            {
                BeginErrands();
            }
        });
        world.Time.Every(LookInterval, () =>
        {
            if (_open.Find(work => work.Due < world.Time.Now).What is { } late)
            {
                throw Violation($"{late} does not finish");
            }

            if (_open.Count > 0 || world.Time.Now <= _changedAt + TakesEffectAfter + Window)
            {
                return true;
            }

            then();
            return false;
        });
    }

    /// <returns>Takes the reply; null if the request is allowed to fail.</returns>
    public Action<KvReply>? Asked(SimulatedRegion region, KvRequest request, TimeSpan deadline)
    {
        // A short deadline can be less than a round trip.
        var (sent, changedAt) = (world.Time.Now, _changedAt);
        if (sent < changedAt + TakesEffectAfter || deadline != world.Scenario.Load.Deadline
            || !Served().Contains(region))
        {
            return null;
        }

        var done = sent < changedAt + TakesEffectAfter + Window ? Open("a request", WorkMax) : null;
        return reply =>
        {
            done?.Invoke();
            var exchange = new Exchange(0, request, sent, reply, world.Time.Now);
            if (changedAt == _changedAt && !exchange.IsDefinite)
            {
                throw Violation($"a region that reaches all majorities has {exchange}");
            }
        };
    }

    /// <summary>A request is tried until its deadline, so only a single message shows that a way is there in time.
    /// </summary>
    private void SendMessages()
    {
        foreach (var host in mesh.Hosts)
        {
            foreach (var node in NodesReachedBy(host).Where(node => node != host))
            {
                Send(host, node);
                if (host >= world.Nodes.Count)
                {
                    Send(node, host);
                }
            }
        }

        void Send(int from, int to) => world.Network.Send(
            from, to, new StepPacket(Open($"a message from {mesh.NameOf(from)} to {mesh.NameOf(to)}", MessageMax)));
    }

    private void BeginErrands()
    {
        var served = Served();
        foreach (var region in served)
        {
            _errands.WriteAndFollow(region, Open("a write with its watch and listing", WorkMax));
            _errands.Lock(region, Open("the taking of a lock", WorkMax));
        }

        if (served.Count > 0)
        {
            _errands.Cut(_random.Pick(served), Open("a cut", WorkMax));
            if (_random.Chance(50))
            {
                _errands.Move(Open("a move", WorkMax));
            }
        }
    }

    /// <returns>To be called when the work is done.</returns>
    private Action Open(string what, TimeSpan time)
    {
        var work = (what, world.Time.Now + time);
        _open.Add(work);
        return () => _open.Remove(work);
    }

    /// <summary>The regions that reach a set of connected nodes with a majority of every group.</summary>
    private List<SimulatedRegion> Served() =>
    [
        .. world.Regions.Where((_, number) => NodesReachedBy(mesh.HostOf(world.Nodes.Count + number))
            .Any(node => HasAllMajorities(NodesReachedBy(node)))),
    ];

    private bool HasAllMajorities(SortedSet<int> nodes) => world.Meta.Placements.Values.All(group =>
        2 * group.Replicas.Count(replica => nodes.Contains(world.NodeOf(replica.Node).Number)) > group.Replicas.Length);

    /// <summary>A link counts only if it works in both directions, and client nodes pass nothing on.</summary>
    private SortedSet<int> NodesReachedBy(int host)
    {
        var running = world.Nodes.Where(node => node != mesh.Faults.Dead).Select(node => node.Number).ToList();
        SortedSet<int> reached = [];
        List<int> last = host == mesh.Faults.Dead?.Number ? [] : [host];
        while (last.Count > 0)
        {
            last = [.. running.Except(reached).Where(node => last.Exists(other => Works(node, other)))];
            reached.UnionWith(last);
        }

        return reached;
    }

    private bool Works(int one, int other) => !mesh.WireOf(one, other).IsCut && !mesh.WireOf(other, one).IsCut;

    private PropertyViolation Violation(string what) =>
        new(Property.Progress, $"the faults have not changed since {_changedAt.TotalSeconds:F3}s, and {what}");
}
