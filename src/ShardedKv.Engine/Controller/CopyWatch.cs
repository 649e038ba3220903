using System.Collections.Immutable;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Controller;

/// <summary>Notes when the copies for one plan last came nearer to their end. All times are ages of the plan.</summary>
internal sealed class CopyWatch
{
    private readonly Dictionary<PreCopy, Seen> seen = [];

    /// <inheritdoc cref="ControllerFacts.HeadwayAt"/>
    public TimeSpan HeadwayAt { get; private set; }

    /// <inheritdoc cref="ControllerFacts.ReceivedAt"/>
    public ImmutableDictionary<PreCopy, TimeSpan> ReceivedAt { get; private set; } =
        ImmutableDictionary<PreCopy, TimeSpan>.Empty;

    public void Look(TimeSpan planAge, IEnumerable<CopyFacts> copies, IReadOnlyDictionary<ShardId, long> shardBytes)
    {
        foreach (var report in copies)
        {
            var before = seen.GetValueOrDefault(report.Copy);
            long? size = shardBytes.TryGetValue(report.Copy.Shard, out var bytes) ? bytes : null;

            // A new leader counts from zero.
            var received = report.Bytes - (report.Bytes < before.Report.Bytes ? 0 : before.Report.Bytes);
            var now = new Seen(
                report,
                before.HasAdvanced || report.Headway != before.Report.Headway,
                before.Received + received,
                before.Size ?? size);
            ReceivedAt = received > 0 ? ReceivedAt.SetItem(report.Copy, planAge) : ReceivedAt;

            // A shard that grows faster than it is copied always has rows that are new to the copy.
            var gains = now.HasAdvanced && now.Received > Math.Max(0, size - now.Size ?? 0);
            HeadwayAt = gains ? planAge : HeadwayAt;
            seen[report.Copy] = gains ? new Seen(report, HasAdvanced: false, Received: 0, size) : now;
        }
    }

    /// <summary>The last report, what has happened since the copy last gained, and the shard's size then.</summary>
    private readonly record struct Seen(CopyFacts Report, bool HasAdvanced, long Received, long? Size);
}
