using System.Diagnostics.Metrics;
using ShardedKv.Actors.Metrics;

namespace ShardedKv.Actors.Backups;

/// <summary>The metrics of scheduled backups.</summary>
internal sealed class BackupInstruments
{
    private long _newest;
    private long _milliseconds;
    private long _bytes;
    private long _failures;

    public BackupInstruments(Meter meter, TimeSpan interval)
    {
        var tag = NodeMeter.TagOf(meter);
        meter.CreateObservableGauge(
            "shardedkv.backup.interval", () => new Measurement<double>(interval.TotalSeconds, tag), "s",
            "Time between scheduled backups");
        meter.CreateObservableGauge(
            "shardedkv.backup.last_success.timestamp", () => new Measurement<long>(Volatile.Read(ref _newest), tag),
            "s", "Unix time of the newest restore point that the node knows, or 0");
        meter.CreateObservableGauge(
            "shardedkv.backup.last_duration",
            () => new Measurement<double>(Volatile.Read(ref _milliseconds) / 1000.0, tag), "s",
            "Duration of the last backup that the node has directed");
        meter.CreateObservableCounter(
            "shardedkv.backup.written", () => new Measurement<long>(Volatile.Read(ref _bytes), tag), "By",
            "Bytes that the backups directed by the node have added to the target");
        meter.CreateObservableCounter(
            "shardedkv.backup.failures", () => new Measurement<long>(Volatile.Read(ref _failures), tag), "{attempt}",
            "Failed attempts at a scheduled backup");
    }

    public void Found(DateTimeOffset? newest) => Volatile.Write(ref _newest, newest?.ToUnixTimeSeconds() ?? 0);

    public void Succeeded(long bytes, TimeSpan took)
    {
        Volatile.Write(ref _milliseconds, (long)took.TotalMilliseconds);
        Interlocked.Add(ref _bytes, bytes);
    }

    public void Failed() => Interlocked.Increment(ref _failures);
}
