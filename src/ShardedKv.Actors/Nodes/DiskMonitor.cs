using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Measures this node's disk, and keeps the disk reports of the other nodes. It sends this node's report to its peers,
/// and all reports to the local replicas.
/// </summary>
/// <param name="logDirectory">The directory of the segmented log, or null if the node uses another kind of
/// journal.</param>
internal sealed class DiskMonitor(
    string path,
    string? logDirectory,
    ShardedKvSettings settings,
    NodeClock clock,
    LocalReplicas<IActorRef> replicas,
    PeerTable peers,
    NodeMeter meter,
    NodeCondition condition,
    ILoggingAdapter log)
{
    // A write latency is forgotten after this long without writes. A slow disk may have recovered, so its node gets
    // another chance to lead.
    private static readonly TimeSpan WriteTimeKept = TimeSpan.FromSeconds(30);

    private readonly DiskWatch _watch = new(settings.Node.Value, path, settings.DiskFreeBytesMin);
    private ImmutableDictionary<NodeName, int> _ranks = ImmutableDictionary<NodeName, int>.Empty;
    private bool _isStopping;
    private LastPointStep _lastPoint;

    public NodeDisks Known { get; private set; } =
        new(ImmutableDictionary<NodeName, DiskReport>.Empty.Add(settings.Node, DiskReport.Fine));

    public DiskReport Own => Known.Reports[settings.Node];

    /// <summary>The nodes that are about to stop, which may include this one.</summary>
    public IReadOnlySet<NodeName> Stopping =>
        Known.Reports.Where(report => report.Value.IsStopping).Select(report => report.Key).ToHashSet();

    /// <inheritdoc cref="Engine.Controller.ClusterView.LastPoint"/>
    public IReadOnlyDictionary<NodeName, LastPointStep> LastPoint => Known.Reports
        .Where(report => report.Value.LastPoint != LastPointStep.None)
        .ToImmutableDictionary(report => report.Key, report => report.Value.LastPoint);

    /// <summary>
    /// The free and total bytes of this node's disk at the last measurement, or null if they are unknown.
    /// </summary>
    public (long Free, long Total)? Space { get; private set; }

    /// <summary>Announces in this node's disk report that the node is about to stop.</summary>
    public void AnnounceStopping()
    {
        _isStopping = true;
        Measure();
    }

    /// <summary>Tells the replicas, and then the peers. So no peer's request for a cut can overtake it.</summary>
    public void Announce(LastPointStep step)
    {
        _lastPoint = step;
        Measure();
    }

    /// <summary>Measures the disk and distributes the result. The node actor calls it on the disk timer.</summary>
    public void Measure()
    {
        Space = MeasureSpace();
        var free = Space?.Free;
        meter.Free(free);
        var kept = (Space?.Total ?? 0) / 100 * settings.DiskFreePercentMin;
        if (_watch.Observe(free, kept, settings.Store.Memory!.UnflushedBytes))
        {
            meter.Refused(_watch.Shortage is not null);
            if (_watch.Shortage is { } shortage)
            {
                log.Error(
                    "{0}. Until then, other nodes lead this node's groups. "
                    + "A group refuses writes unless a majority of its nodes has free space",
                    shortage);
            }
            else
            {
                log.Warning("The disk of this node has enough free space again");
            }
        }

        // This is repeated on each measurement, because the log may have been reopened since the last one.
        if (logDirectory is not null && (_watch.SavesSpace || Known.SavesSpace))
        {
            OpenLogs.Of(logDirectory)?.SaveSpace(_watch.SavesSpace);
        }

        var own = DiskReport.Of(_watch.Shortage is null, WriteTime());
        SetReport(
            settings.Node, own with { IsStopping = _isStopping, Reserve = _watch.Reserve, LastPoint = _lastPoint });
        peers.Announce(new DiskIs(Own));
        condition.RefusesWrites = Known.Reports.Values.Any(disk => !disk.HasSpace)
            && replicas.All.Any(replica => replica.LacksDiskSpace(Known.Reports));
    }

    /// <summary>Tells the replicas which nodes to hand over to first.</summary>
    public void Rank(ImmutableDictionary<NodeName, int> successorRanks)
    {
        _ranks = successorRanks;
        foreach (var (node, disk) in Known.Reports)
        {
            SetReport(node, disk);
        }
    }

    /// <summary>Stores a node's disk report, and tells the replicas if anything has changed.</summary>
    /// <param name="disk">The report, or null if the node is unreachable.</param>
    public void SetReport(NodeName node, DiskReport? disk)
    {
        var before = Known.Reports;
        var reports = disk is { } report
            ? before.SetItem(node, report with { SuccessorRank = _ranks.GetValueOrDefault(node) })
            : before.Remove(node);
        if (!ReferenceEquals(reports, before) || Known.SavesSpace != _watch.SavesSpace)
        {
            Known = new NodeDisks(reports)
            {
                SavesSpace = _watch.SavesSpace,
                RefusesWrites = _lastPoint >= LastPointStep.Refusing,
            };
            foreach (var replica in replicas.Actors)
            {
                replica.Tell(Known);
            }
        }
    }

    private TimeSpan WriteTime() =>
        meter.Journal.WriteTimeSince(new MonotonicTime(clock.Now.Milliseconds - (long)WriteTimeKept.TotalMilliseconds))
        ?? TimeSpan.Zero;

    private (long Free, long Total)? MeasureSpace()
    {
        try
        {
            return Storage.Files.DiskSpace.Of(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warning("Cannot determine the free space on the disk of {0}: {1}", path, failure.Message);
            return null;
        }
    }
}
