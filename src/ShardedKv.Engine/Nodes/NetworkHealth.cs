using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>Reports which running nodes cannot reach each other, and whether a group depends on a relay.</summary>
internal sealed class NetworkHealth
{
    /// <summary>A message names at most this many links or nodes, and counts the others.</summary>
    private const int NamedMax = 10;

    /// <summary>
    /// A broken link without a relay is reported only after this long. A node that has just started, or was busy,
    /// restores its links sooner.
    /// </summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(10);

    /// <summary>
    /// After this long, a relayed link that still has a direct connection suggests an MTU problem. A connection that
    /// carries nothing at all would have been closed much earlier.
    /// </summary>
    private static readonly TimeSpan MtuHintAfter = TimeSpan.FromSeconds(30);

    private Dictionary<(NodeName One, NodeName Other), Fault> _faults = [];
    private LinkMap _map = new(default(NodeName));
    private MetaState? _meta;
    private MonotonicTime _now;

    /// <summary>A sentence for each link between running nodes that is relayed or does not work at all.</summary>
    public IReadOnlyList<string> Warnings => Limited(
        [.. _faults.Where(link => link.Value.Relays.Count > 0 || HasLasted(link.Value, WarnAfter))
            .OrderBy(link => link.Key)
            .Select(link => $"{link.Key.One} and {link.Key.Other} cannot reach each other" + DescribePath(link.Value))],
        "more links are broken");

    /// <summary>Names the relays that a group's majority needs, and that a rollout must therefore not stop. It is null
    /// if there are none.</summary>
    /// <remarks>A relayed link counts at once, because operators stop nodes as soon as the cluster is healthy. A peer
    /// that is only slow or restarting does not answer through relays either, so it causes no warning.</remarks>
    public string? Fragility
    {
        get
        {
            var needed = _faults.Values.SelectMany(fault => fault.Relays).Distinct().Order()
                .Select(relay => (Relay: relay, Groups: StoppedWithout(relay)))
                .Where(loss => loss.Groups.Count > 0)
                .ToList();
            if (needed.Count == 0)
            {
                return null;
            }

            var losses = needed.ConvertAll(loss => $"the loss of {loss.Relay}"
                + (_meta!.Nodes.ContainsKey(loss.Relay) ? "" : ", which is drained but still relays,")
                + $" would stop {Redundancy.Named(loss.Groups)}");
            return string.Join(", and ", Limited(losses, "more relays are needed"))
                + $", because other nodes reach each other only through {(needed.Count == 1 ? "it" : "them")}";
        }
    }

    /// <summary>Puts <see cref="Fragility"/> before a warning of missing replicas, so that neither hides the other.
    /// </summary>
    public string? WithFragility(string? warning) =>
        Fragility is not { } relays ? warning : warning is null ? relays : $"{relays}; {warning}";

    /// <summary>Call on each tick.</summary>
    public void Update(MetaState meta, LinkMap map, MonotonicTime now)
    {
        _now = now;
        if (ReferenceEquals(meta, _meta) && ReferenceEquals(map, _map))
        {
            return;
        }

        (_meta, _map) = (meta, map);
        var (before, running) = (_faults, Running(meta));
        _faults = [];
        foreach (var (place, one) in running.Index())
        {
            foreach (var other in running.Skip(place + 1).Where(other => IsBroken(one, other)))
            {
                LinkState?[] ends = [map.Between(one, other), map.Between(other, one)];
                var relays = RelaysBetween(one, other).Union(RelaysBetween(other, one));
                var since = before.GetValueOrDefault((one, other))?.Since ?? now;
                _faults.Add((one, other), new Fault([.. relays], since, ends.Any(end => end?.IsCut == true)));
            }
        }
    }

    /// <summary>Adds the broken links, and the nodes that this one does not reach, to a serving node's health.
    /// </summary>
    /// <param name="reached">The nodes whose link is up.</param>
    public NodeHealth AddTo(NodeHealth health, IEnumerable<NodeName> reached)
    {
        if (health is not NodeHealth.Serving serving || _meta is null)
        {
            return health;
        }

        var missing = _meta.Nodes.Keys.Except(reached.Append(_map.Self)).Select(node => node.Value).ToList();
        var lines = Warnings.ToList();
        if (missing.Count > 0)
        {
            lines.Add($"{string.Join(", ", Limited(missing, "more"))} {(missing.Count == 1 ? "is" : "are")} "
                + $"not reachable from {_map.Self}");
        }

        return serving with { LinkWarning = lines.Count == 0 ? null : string.Join("; ", lines) };
    }

    private static List<string> Limited(List<string> all, string rest) =>
        all.Count <= NamedMax ? all : [.. all.Take(NamedMax), $"{all.Count - NamedMax} {rest}"];

    private static string Listed(List<NodeName> nodes) =>
        nodes.Count == 1 ? $"{nodes[0]}" : $"{string.Join(", ", nodes.SkipLast(1))} and {nodes[^1]}";

    private static bool HasMajority(Placement placement, List<NodeName> nodes) =>
        2 * placement.Staying.Count(replica => nodes.Contains(replica.Node)) > placement.Staying.Count();

    private bool HasLasted(Fault fault, TimeSpan time) =>
        _now.Milliseconds - fault.Since.Milliseconds >= time.TotalMilliseconds;

    private string DescribePath(Fault fault)
    {
        var hint = !fault.IsCut && HasLasted(fault, MtuHintAfter)
            ? " (they can connect, so if this lasts, check the link's MTU)"
            : "";
        return fault.Relays.Count == 0 ? "" : $" directly, so their messages go through {Listed(fault.Relays)}{hint}";
    }

    /// <summary>
    /// Lists the relays on the path between two nodes. Each node reports only its first relay, so this follows the path
    /// hop by hop.
    /// </summary>
    private List<NodeName> RelaysBetween(NodeName from, NodeName to)
    {
        List<NodeName> relays = [];
        while (relays.Count < Route.RelaysMax
            && _map.Between(relays.LastOrDefault(from), to)?.Via is { } next
            && next != from)
        {
            relays.Add(next);
        }

        return relays;
    }

    private List<NodeName> Running(MetaState meta) =>
        [.. _map.Own.Keys.Where(meta.Nodes.ContainsKey).Append(_map.Self).Distinct().Order()];

    private bool IsBroken(NodeName one, NodeName other) => LacksDirectLink(one, other) || LacksDirectLink(other, one);

    // No node reports its links to client nodes, and a client node is not among the cluster's nodes.
    private bool LacksDirectLink(NodeName from, NodeName to) => _meta!.Nodes.ContainsKey(to)
        && _map.LinksOf(from) is { } links && links.GetValueOrDefault(to) is not { Via: null };

    /// <summary>The groups that the loss of this node would stop only because of the broken links.</summary>
    private List<GroupId> StoppedWithout(NodeName relay)
    {
        var others = Running(_meta!).FindAll(node => node != relay);
        var sides = PartitionsOf(others);
        return _meta!.Placements.Values
            .Where(placement => HasMajority(placement, others) && !sides.Exists(side => HasMajority(placement, side)))
            .Select(placement => placement.Group)
            .ToList();
    }

    /// <summary>Divides nodes into the sets that can reach each other, directly or through one another.</summary>
    private List<List<NodeName>> PartitionsOf(List<NodeName> nodes)
    {
        List<List<NodeName>> sides = [];
        foreach (var node in nodes)
        {
            var joined = sides.FindAll(side => side.Exists(other => !IsBroken(node, other)));
            sides.RemoveAll(joined.Contains);
            sides.Add([node, .. joined.SelectMany(side => side)]);
        }

        return sides;
    }

    /// <summary>Describes a broken link between two nodes.</summary>
    /// <param name="Relays">The relays of both directions. Empty if the nodes do not reach each other at all.</param>
    /// <param name="IsCut">True if an end reports that the link is relayed and has no direct connection.</param>
    private sealed record Fault(List<NodeName> Relays, MonotonicTime Since, bool IsCut);
}
