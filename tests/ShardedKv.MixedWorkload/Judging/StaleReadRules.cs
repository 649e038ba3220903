using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>A read outside the one order shows a version that the key had, and no older than its tier allows.</summary>
internal sealed class StaleReadRules(WorkloadOptions options, IReadOnlyDictionary<Key, KeyTimeline> timelines)
{
    public void Check(IEnumerable<Step> reads)
    {
        foreach (var read in reads)
        {
            var holds = (read.Request, read.Reply) switch
            {
                (Get get, Found found) => Allowed(read, get.Key, get.Tier).Any(version => Shows(version, found)),
                (Get get, NotFound) => MayBeAbsent(read, get.Key, get.Tier),
                (Scan scan, Scanned counted) => CountFits(read, scan, counted.Count),
                _ => false,
            };
            ViolationException.Unless(holds, "A read shows a state that its tier does not allow.", read.Source);
        }
    }

    private static bool Shows(KeyVersion version, Found found) =>
        version.Value == Values.Text(found.Value)
            && (found.Revision.Value is 0 || found.Revision.Value == version.Revision);

    private bool MayBeAbsent(Step read, Key key, ReadTier tier) =>
        Allowed(read, key, tier).Any(version => version.AbsentFrom <= read.End);

    private bool CountFits(Step read, Scan scan, long count)
    {
        var keys = Steps.KeysOf(scan, timelines.Keys).ToList();
        return count >= keys.Count(key => !MayBeAbsent(read, key, scan.Tier))
            && count <= keys.Count(key => Allowed(read, key, scan.Tier).Any(version => version.Value is not null));
    }

    private IEnumerable<KeyVersion> Allowed(Step read, Key key, ReadTier tier)
    {
        var timeline = timelines[key];
        var oldest = tier switch
        {
            ReadTier.EventualTier => 0,
            ReadTier.SessionTier session => session.Token.Of(options.ShardOf(key)).Value,
            ReadTier.BoundedTier bounded => timeline.AcknowledgedBefore(
                read.Sent - ((bounded.StalenessMax + options.StalenessSlack) * options.ClockRateMax)),
            _ => timeline.AcknowledgedBefore(read.Sent),
        };
        return timeline.Since(oldest, read.End);
    }
}
