using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Controller;

/// <summary>Tracks when the shard copies of one plan last made progress towards catching up. All times are measured
/// from when the controller first saw the plan.</summary>
internal sealed class CopyProgressTracker
{
    private readonly Dictionary<PreCopy, Seen> seen = [];

    /// <inheritdoc cref="ControllerFacts.ProgressAt"/>
    public TimeSpan ProgressAt { get; private set; }

    /// <inheritdoc cref="ControllerFacts.ReceivedAt"/>
    public ImmutableDictionary<PreCopy, TimeSpan> ReceivedAt { get; private set; } =
        ImmutableDictionary<PreCopy, TimeSpan>.Empty;

    /// <summary>Records the latest reports. A copy has made progress if it has advanced, and has received more bytes
    /// than its shard has grown.</summary>
    public void Update(TimeSpan planAge, IEnumerable<CopyFacts> copies, IReadOnlyDictionary<ShardId, long> shardBytes)
    {
        foreach (var report in copies)
        {
            var before = seen.GetValueOrDefault(report.Copy);
            long? size = shardBytes.TryGetValue(report.Copy.Shard, out var bytes) ? bytes : null;

            // A new leader counts from zero.
            var received = report.Bytes - (report.Bytes < before.Report.Bytes ? 0 : before.Report.Bytes);
            var now = new Seen(
                report,
                before.HasAdvanced || report.Progress != before.Report.Progress,
                before.Received + received,
                before.Size ?? size);
            ReceivedAt = received > 0 ? ReceivedAt.SetItem(report.Copy, planAge) : ReceivedAt;

            // A shard that grows faster than it is copied always has rows that are new to the copy.
            var gains = now.HasAdvanced && now.Received > Math.Max(0, size - now.Size ?? 0);
            ProgressAt = gains ? planAge : ProgressAt;
            seen[report.Copy] = gains ? new Seen(report, HasAdvanced: false, Received: 0, size) : now;
        }
    }

    /// <summary>Holds a copy's last report, what it has done since it last made progress, and the shard's size at that
    /// time.</summary>
    private readonly record struct Seen(CopyFacts Report, bool HasAdvanced, long Received, long? Size);
}
