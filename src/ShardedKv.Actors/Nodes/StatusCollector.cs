using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Health;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Collects the cluster's status. It asks all connected nodes for their reports, and merges those that arrive in time.
/// A request that arrives during a round shares that round's result. Only the node actor calls it.
/// </summary>
internal sealed class StatusCollector(NodeName self, PeerTable peers, ITimerScheduler timers, ILoggingAdapter log)
{
    private readonly FrozenShards _frozen = new();
    private readonly HandOverForecast _handOvers = new();
    private StatusRound? _round;

    public NodeName Self => self;

    public NetworkHealth Network { get; } = new();

    public ReadOnlyLags Lags { get; } = new();

    /// <summary>Call on each tick, so that a status can tell lasting faults from transient ones.</summary>
    public void Update(MetaState? meta, LocalReplicas<IActorRef> replicas, MonotonicTime now)
    {
        if (meta is { Configurations: [.., var newest] })
        {
            _frozen.Update(newest, now);
            Network.Update(meta, peers.Network.Now, now);
            Lags.Update(meta, replicas.All.Where(replica => replica.Leads).Select(replica => replica.Report!), now);
        }
    }

    public void Ask(Action<ClusterStatus> asker, TimeSpan wait, Func<NodeReport> own, Func<Picture> picture)
    {
        if (_round is null)
        {
            _round = new StatusRound(peers.Reachable, wait);
            _round.Reports[self] = own();
            foreach (var node in peers.Reachable)
            {
                peers.Tell(node, new PeerMessage(node, PeerMessageKind.StatusQuery, ReadOnlyMemory<byte>.Empty));
            }

            timers.StartSingleTimer(nameof(Due), Due.Instance, wait);
        }

        _round.Askers.Add(asker);
        AnswerWhenComplete(picture);
    }

    /// <summary>Adds a node's report to the current round, if one is running.</summary>
    /// <returns>The report, even if no round is running, or null if it cannot be decoded.</returns>
    public NodeReport? HandleReport(PeerMessage peerMessage, Func<Picture> picture)
    {
        NodeReport? report = null;
        try
        {
            report = NodeReport.Decode(peerMessage.Body.Span);
            _round?.Add(peerMessage.Peer, report);
        }
        catch (JsonException broken)
        {
            log.Warning("Cannot read the status report from {0}: {1}", peerMessage.Peer, broken.Message);
            _round?.Lost(peerMessage.Peer);
        }

        AnswerWhenComplete(picture);
        return report;
    }

    public void Lost(NodeName node, Func<Picture> picture)
    {
        _round?.Lost(node);
        AnswerWhenComplete(picture);
    }

    /// <summary>Answers with the reports that have come so far.</summary>
    public void Answer(Picture picture)
    {
        if (_round is not { } round)
        {
            return;
        }

        _round = null;
        timers.Cancel(nameof(Due));
        var status = StatusMerge.Of(
            self, picture.Cluster, picture.Meta, [(self, picture.Address, picture.HttpAddress), .. peers.Addresses()],
            round.Reports);
        status = _frozen.Mark(status) with
        {
            Nodes = picture.Meta is { } meta ? WithHandOvers(status.Nodes, meta, round.Reports) : status.Nodes,
            LinkWarnings = Network.Warnings is [_, ..] warnings ? warnings : null,
            RedundancyWarning = Network.WithFragility(status.RedundancyWarning),
        };
        status = status with { Health = HealthEvaluator.Of(status, now: DateTimeOffset.UtcNow) };
        foreach (var asker in round.Askers)
        {
            asker(status);
        }
    }

    private ImmutableArray<NodeRow> WithHandOvers(
        ImmutableArray<NodeRow> nodes, MetaState meta, Dictionary<NodeName, NodeReport> reports)
    {
        _handOvers.Update(meta, reports.Where(report => report.Value.FetchBytesPerSecond > 0)
            .Select(report => (report.Key, report.Value.FetchBytesPerSecond!.Value)));
        return [.. nodes.Select(row => new NodeName(row.Name) is var node && row.Replicas > 0
            ? row with { HandOverWarning = _handOvers.Warning(meta, node, reports.GetValueOrDefault(node)?.HandOver) }
            : row)];
    }

    private void AnswerWhenComplete(Func<Picture> picture)
    {
        if (_round is { IsComplete: true })
        {
            Answer(picture());
        }
        else if (_round is { IsShortened: false } round && picture().Meta is { } meta
            && round.Missing.All(meta.IsReadOnly))
        {
            round.IsShortened = true;
            var links = peers.Network.Now.Own;
            var roundTrip = round.Missing.Max(node => links.GetValueOrDefault(node)?.RoundTrip ?? TimeSpan.Zero);
            if (NodeCalls.ReadOnlyWaitMax + roundTrip < round.TimeLeft)
            {
                timers.StartSingleTimer(nameof(Due), Due.Instance, NodeCalls.ReadOnlyWaitMax + roundTrip);
            }
        }
    }

    /// <summary>The timer message that tells the node actor that the round has timed out.</summary>
    public sealed class Due
    {
        public static readonly Due Instance = new();
    }

    /// <summary>What the node itself knows of the cluster.</summary>
    public sealed record Picture(ClusterId? Cluster, MetaState? Meta, string Address, string HttpAddress);
}
