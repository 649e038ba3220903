using System.Diagnostics.Metrics;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Metrics;

/// <summary>The segmented log's instruments; without measurements where there is none.</summary>
internal static class LogInstruments
{
    public static void Create(Meter meter, Func<LogStatus?> log)
    {
        meter.CreateObservableGauge(
            "shardedkv.log.segments", () => Of(s => s.Segments), "{segment}", "Number of Raft log segment files");
        meter.CreateObservableGauge(
            "shardedkv.log.size", () => Of(s => s.TotalBytes), "By", "Total size of the Raft log's segment files");
        meter.CreateObservableGauge(
            "shardedkv.log.live", () => Of(s => s.LiveBytes), "By",
            "Size of the Raft log's records that have not been deleted");
        meter.CreateObservableGauge(
            "shardedkv.log.queue", () => Of(s => s.QueuedCalls), "{call}",
            "Number of calls waiting for the Raft log's next write batch");
        meter.CreateObservableGauge(
            "shardedkv.log.failed", () => Of(s => s.Failure is null ? 0 : 1), "{log}",
            "1 if the Raft log has stopped after a failure, otherwise 0");
        meter.CreateObservableCounter(
            "shardedkv.log.batches", () => Of(s => s.Batches), "{batch}",
            "Number of batches appended to the Raft log, each with one sync");
        meter.CreateObservableCounter(
            "shardedkv.log.sync.time", () => Of(s => s.SyncTime.TotalSeconds), "s",
            "Total time spent syncing the Raft log to disk");

        IEnumerable<Measurement<T>> Of<T>(Func<LogStatus, T> value)
            where T : struct => log() is { } status ? [new Measurement<T>(value(status), NodeMeter.TagOf(meter))] : [];
    }
}
