using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Status;

/// <summary>A node's report in the words of the controller.</summary>
internal static class ReportedFacts
{
    public static NodeFacts Of(NodeReport report) => new(new NodeName(report.Node))
    {
        Disk = new DiskReport(!report.RefusesWrites, TimeSpan.FromMilliseconds(report.JournalWriteMilliseconds))
        {
            IsStopping = report.IsStopping,
            RefusesCopies = report.RefusesCopies,
        },
        FeatureLevel = report.FeatureLevel,
        LevelWait = report.LevelWait,
        ReplicasWanted = report.ReplicasWanted,
        PreferredLeaderZone = report.PreferredLeaderZone ?? "",
        PeerAddresses = [.. report.Heard.Select(heard => KeyValuePair.Create(new NodeName(heard.Node), heard.Address))],
        Replicas = [.. report.Replicas.Select(ReplicaRows.FactsOf)],
        ShardRates = [.. report.Loads().SelectMany(load => load.Shards)
            .Select(row => KeyValuePair.Create(new ShardId(row.Shard), RateOf(row.Requests)))],
        OtherRequestRate = RateOf(report.Loads().Sum(load => load.Requests - load.Shards.Sum(row => row.Requests))),
        WriteRate = RateOf(report.Loads().Sum(load => load.Writes)),
        EntityWriteRate = RateOf(report.Load?.EntityWrites ?? 0),
    };

    private static double RateOf(long requests) => (double)requests / LoadReport.Seconds;
}
