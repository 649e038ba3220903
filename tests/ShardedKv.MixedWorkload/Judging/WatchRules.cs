using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Model;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>
/// Each answer to a watch has exactly the changes between its two tokens, once and in order. That these changes are
/// the ones that the writes made is checked by <see cref="StoreModel"/>.
/// </summary>
internal sealed class WatchRules(
    WorkloadOptions options, ChangeLog log, IReadOnlyDictionary<Key, KeyTimeline> timelines)
{
    public void Check(IEnumerable<Exchange> history)
    {
        var shards = log.Keys.GroupBy(options.ShardOf).ToList();
        foreach (var exchange in history.Where(exchange => exchange is { Request: Watch, IsDefinite: true }))
        {
            // The store may let changes go. A round fails by itself if its own watch has lost any.
            if (exchange.Reply is Compacted)
            {
                continue;
            }

            var watch = (Watch)exchange.Request;
            var news = exchange.Reply as Watched ?? throw new ViolationException("A watch was refused.", exchange);
            foreach (var shard in shards)
            {
                var keys = shard.Where(watch.Range.Contains).ToList();
                var (from, next) = ((watch.From ?? news.Next).Of(shard.Key).Value, news.Next.Of(shard.Key).Value);
                var due = keys.SelectMany(log.Of).Select(change => change.Revision)
                    .Where(at => at > from && at <= next);
                var told = news.Changes.Where(change => shard.Contains(change.Key))
                    .Select(change => change.Revision.Value);
                ViolationException.Unless(
                    (keys.Count == 0 || next >= from) && told.SequenceEqual(due.Order()),
                    "A watch does not report each change between its tokens once and in order.",
                    exchange);
                ViolationException.Unless(
                    watch.From is not null || keys.TrueForAll(key => BeginsNow(timelines[key], next, exchange)),
                    "A new watch does not begin at the time of its request.",
                    exchange);
            }
        }
    }

    private static bool BeginsNow(KeyTimeline timeline, long revision, Exchange exchange) =>
        revision >= timeline.AcknowledgedBefore(exchange.Sent)
        && !timeline.Versions.Any(version => version.Revision <= revision && version.MadeFrom > exchange.Answered);
}
