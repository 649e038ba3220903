using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>Reports missing nodes to the log and the metrics, and changes of leaders to the log.</summary>
internal sealed class ClusterLog
{
    /// <summary>
    /// How long a node may take to connect for the first time before it is logged as down. Nodes that are started
    /// together take different times to connect.
    /// </summary>
    private static readonly TimeSpan StartWait = TimeSpan.FromSeconds(15);

    private readonly NodeSpec _spec;
    private readonly PeerTable _peers;
    private readonly ILoggingAdapter _log;
    private readonly ClusterChanges _changes;

    // Null without leader leases, and on a node that never leads.
    private readonly DistanceWarning? _leaseDistance;

    // These fields are volatile because the meter reads them from other threads.
    private volatile Dictionary<NodeName, bool> _isUp = [];
    private volatile MetaState? _meta;

    public ClusterLog(NodeSpec spec, PeerTable peers, ReadOnlyLags lags, ILoggingAdapter log)
    {
        (_spec, _peers, _log) = (spec, peers, log);
        _changes = new ClusterChanges(StartWait);
        if (spec.Settings is { IsReadOnly: false, Raft.Lease: { } lease })
        {
            // A lease runs from the sending of a heartbeat, and has to last until the next one is answered.
            var heartbeat = spec.Settings.TickInterval * spec.Settings.Raft.HeartbeatTicks;
            _leaseDistance = new DistanceWarning(TimeSpan.FromMilliseconds(lease.LeaseMilliseconds) - heartbeat);
        }

        var node = NodeMeter.TagOf(spec.Meter.Meter);
        spec.Meter.Meter.CreateObservableGauge(
            "shardedkv.peer.missing",
            () => Missing(areReadOnly: false),
            "{node}",
            "1 if this node is not connected to the given peer, otherwise 0; read-only nodes are left out");
        spec.Meter.Meter.CreateObservableGauge(
            "shardedkv.readonly.missing",
            () => Missing(areReadOnly: true),
            "{node}",
            "1 if this node is not connected to the given read-only node, otherwise 0");
        ReadOnlyInstruments.Create(spec.Meter.Meter, IsReadOnly, lags);
        spec.Meter.Meter.CreateObservableGauge(
            "shardedkv.peer.relayed",
            () => _isUp.Keys.Select(peer =>
                new Measurement<int>(IsRelayed(peer) ? 1 : 0, new("peer", peer.Value), node)),
            "{node}",
            "1 if this node reaches the given peer only through other nodes, otherwise 0");

        // A read-only node reports no missing peers: if it is cut off, that must not look like a loss of voters.
        IEnumerable<Measurement<int>> Missing(bool areReadOnly) => _isUp
            .Where(peer => !IsReadOnly() && (_meta?.IsReadOnly(peer.Key) ?? false) == areReadOnly)
            .Select(peer => new Measurement<int>(peer.Value ? 0 : 1, new("peer", peer.Key.Value), node));
    }

    public void RecordHello(PeerSeen seen) => _changes.RecordStopping(seen.Peer.Node, seen.Disk.IsStopping);

    /// <summary>Call when a link comes up or goes down, and on each tick.</summary>
    /// <param name="meta">Null before the cluster is formed. The node then expects the bootstrap nodes in its
    /// settings.</param>
    public void CheckNodes(MetaState? meta)
    {
        var members = meta?.Nodes.Keys ?? _spec.Settings.BootstrapNodes.Select(first => first.Name);
        _meta = meta;
        _isUp = members.Where(node => node != _spec.Settings.Node).ToDictionary(node => node, IsUp);
        Write(_changes.CheckNodes(_isUp, _spec.Clock.Now));
        var links = _peers.Network.Now;
        if (_leaseDistance?.IsDue(links, _spec.Clock.Now) == true)
        {
            _log.Warning(
                "Round trips between nodes take up to {0} ms, so leader leases may run out before they are renewed, "
                + "and Lease reads then take as long as Linearizable ones. Raise sharded-kv.raft.election-ticks-min "
                + "and election-ticks-max on all nodes",
                (long)links.LongestRoundTrip.TotalMilliseconds);
        }
    }

    /// <summary>Call on each tick.</summary>
    public void CheckLeaders(LocalReplicas<IActorRef> replicas)
    {
        // A replica that is down, joins or leaves knows no leader even if its group has one.
        var leaders = replicas.All
            .Where(replica => replica is { IsRunningOnOwnStore: true, IsStayingVoter: true, Report: not null })
            .ToDictionary(replica => replica.Group, replica => IsReached(replica.Leader) ? replica.Leader : null);
        Write(_changes.CheckLeaders(leaders, _spec.Clock.Now));
    }

    /// <summary>Stops reporting missing peers, because this node is stopping or has left the cluster.</summary>
    public void Leave() => _isUp = [];

    /// <summary>The meta group's record decides, because a recovery can make a read-only node a voter.</summary>
    private bool IsReadOnly() =>
        _meta?.Nodes.GetValueOrDefault(_spec.Settings.Node)?.IsReadOnly ?? _spec.Settings.IsReadOnly;

    private bool IsReached(NodeName? leader) => leader is { } node && (node == _spec.Settings.Node || IsUp(node));

    private bool IsUp(NodeName node) => _peers.LinkThatIsUp(node) is not null;

    private bool IsRelayed(NodeName node) => _peers.Network.Now.Own.GetValueOrDefault(node) is { Via: not null };

    private void Write(IReadOnlyList<ClusterChanges.Line> lines)
    {
        foreach (var line in lines)
        {
            _log.Log(line.IsWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, null, "{0}", line.Text);
        }
    }
}
