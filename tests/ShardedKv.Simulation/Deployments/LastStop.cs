using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Deployments;

/// <summary>
/// Ends a world of temporary hosts. They get backups, and all stop in a random order and with random gaps, while
/// clients write. The newest restore point must then have every write that was acknowledged.
/// </summary>
/// <remarks>A point is a real cut, which is published if its replicas and its taker outlast the upload.</remarks>
internal sealed class LastStop(World world, SeededRandom random)
{
    private const int Writers = 4;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan UploadMax = TimeSpan.FromMilliseconds(600);

    /// <summary>The time that the manual gives a process beyond its hand-over.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private readonly BackupClient _cuts = new(world, number: 100);
    private readonly List<Key> _acknowledged = [];
    private readonly List<SimulatedNode> _hosts = [.. world.Cluster!.Deployer!.Hosts.Running];
    private HashSet<Key>? _point;
    private int _keys;
    private bool _hasFailed;

    /// <summary>A hand-over has run out of time and has cost a group its majority, while other hosts went on. Nothing
    /// that they acknowledge later can be backed up.</summary>
    private bool _isCutShort;

    /// <exception cref="PropertyViolation">A host does not stop, or an acknowledged write is lost.</exception>
    public void Run()
    {
        world.Trace.Line("deployer", "stops all hosts for good");
        _hosts.ForEach(node => node.Cluster!.BackUp = ended => BackUp(node, ended));
        for (var writer = 0; writer < Writers; writer++)
        {
            Write();
        }

        var (gapMax, applicationMax) = (Milliseconds(0, 20, 300, 1500, 4000), Milliseconds(0, 0, 200, 2000));
        Pass(Pause);
        foreach (var node in random.Shuffled(_hosts))
        {
            world.Trace.Line("deployer", $"stops {node.Name}");
            node.IsGone = true;
            node.Cluster!.Stop(verdict => Closed(node, verdict), random.UpTo(applicationMax));
            Pass(random.Chance(25) ? TimeSpan.Zero : random.UpTo(gapMax));
        }

        var end = world.Time.Now + applicationMax + world.Scenario.Deployments!.HandOverMax + Grace;
        Must(world.Time.RunUntil(end, () => !_hosts.Exists(node => node.IsUp)), "a temporary host does not stop");
        Pass(Deadline);
        Must(_point is not null, "all temporary hosts have stopped without a last restore point");
        if (!_isCutShort)
        {
            CheckPoint();
        }
    }

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Deployment, sentence);
        }
    }

    private TimeSpan Milliseconds(params int[] choices) => TimeSpan.FromMilliseconds(random.Pick(choices));

    private void Pass(TimeSpan time) => world.Time.RunUntil(world.Time.Now + time, () => false);

    private void CheckPoint()
    {
        var lost = _acknowledged.FindAll(key => _point?.Contains(key) != true);
        Must(lost is [], $"the last restore point lacks the acknowledged writes {string.Join(", ", lost.Take(5))}");
    }

    private void Closed(SimulatedNode node, ShutdownDecision verdict)
    {
        if (verdict.HasLastPoint)
        {
            CheckPoint();
            _isCutShort |= _hosts.Exists(host => host.IsUp && !host.IsStopping)
                && verdict.Problem?.Contains("hand-over-max", StringComparison.Ordinal) == true;
        }
        else if (verdict.Problem is null)
        {
            DeploymentCheck.HandedOver(world, node);
        }
    }

    /// <summary>Writes new keys, alone or in a transaction, until no host is left.</summary>
    private void Write()
    {
        Must(
            _hosts.Count(node => node.IsGone) > 1 || _hosts.Count == 1
                || _hosts.TrueForAll(node => !(node.Cluster?.Links.OwnStep >= LastPointStep.Refusing))
                || world.Scenario.Deployments!.HandOverMax < Grace,
            "writes are refused although only one of several hosts stops");
        Key[] keys = [.. Enumerable.Range(0, random.Chance(25) ? 2 : 1).Select(_ => Key.FromText($"last/{++_keys}"))];
        KvRequest[] puts = [.. keys.Select(key => new Put(key, new byte[] { 1 }))];
        var request = puts is [var put] ? put : new Transaction([], [.. puts], []) { OutcomeOnly = true };
        random.Pick(world.Regions).Accept(new ClientCall(new Call(0, request, 0, world.Time.Now), Told), Deadline);

        void Told(KvReply reply)
        {
            if (reply is Done or TransactionDone { Conflict: null })
            {
                world.Trace.Line("last stop", $"has written {string.Join(", ", keys)}");
                _acknowledged.AddRange(keys);
            }

            if (_hosts.Exists(node => node.IsUp))
            {
                world.Time.After(random.UpTo(Pause), Write);
            }
        }
    }

    /// <summary>Like the product, it asks for cuts until one succeeds.</summary>
    private void BackUp(SimulatedNode taker, Action<bool> ended) => _cuts.Take(random.Pick(world.Regions), reply =>
        world.Time.After(random.UpTo(reply is CutTaken ? UploadMax : Pause), taker.OfThisBoot(() =>
        {
            var exports = (reply as CutTaken)?.Shards.Select(kept => _cuts.Export(kept.Key, kept.Value)).ToList();
            if (exports is null || exports.Contains(null))
            {
                BackUp(taker, ended);
                return;
            }

            // The target refuses some points, but never all of a node's attempts.
            var isPublished = _hasFailed || random.Chance(80);
            _hasFailed |= !isPublished;
            _point = isPublished ? [.. exports.SelectMany(export => export!.Rows()).Select(row => row.Key)] : _point;
            ended(isPublished);
        })));
}
