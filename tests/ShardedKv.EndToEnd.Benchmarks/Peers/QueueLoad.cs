using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>A queue of keys under a prefix, whose head is read by a listing of one key.</summary>
internal sealed class QueueLoad(IKvStore store, string prefix)
{
    public const int Deletes = 100_000;

    private const int Length = 110_000;
    private const int PutsAtOnce = 2_000;

    /// <summary>So many that the deletes take less than a third of the store's keys, which would start a compaction.
    /// </summary>
    private const int OtherKeys = 300_000;

    private static readonly TimeSpan WriteTimeMax = TimeSpan.FromMinutes(1);

    public Task<LoadResult> RunAsync(string step, LoadOrder order) => step switch
    {
        "fill" => FillAsync(),
        "delete" => LoadOrders.FillAsync(place => store.DeleteAsync(TextOf(place)), wasThere => wasThere, Deletes),
        "first" => ReadHeadAsync(order, 0),
        "next" => ReadHeadAsync(order, Deletes),
        _ => throw new ArgumentException($"There is no step '{step}'.", nameof(step)),
    };

    private string TextOf(int place) => $"{prefix}{place:d10}";

    private Task<LoadResult> ReadHeadAsync(LoadOrder order, int place)
    {
        var (scan, head) = (new Scan(KeyRange.Prefix(prefix)) { Limit = 1 }, Key.FromText(TextOf(place)));
        return LoadOrders.RunAsync(order, _ => HeadAsync(), key => head.Equals(key));

        // A page before the last one can be empty.
        async Task<Key?> HeadAsync()
        {
            var reply = await store.AskAsync(scan);
            while (reply is Scanned { Rows.IsEmpty: true, Next: { } next })
            {
                reply = await store.AskAsync(scan with { After = next });
            }

            return reply is Scanned { Rows: [var row] } ? row.Key : (Key?)null;
        }
    }

    private async Task<LoadResult> FillAsync()
    {
        var (value, errors) = (LoadOrders.NewValue(), 0);
        var others = Enumerable.Range(0, OtherKeys).Select(LoadOrders.KeyOf);
        foreach (var keys in others.Concat(Enumerable.Range(0, Length).Select(TextOf)).Chunk(PutsAtOnce))
        {
            var puts = new PutMany([.. keys.Select(key => new Put(Key.FromText(key), value))]);
            var reply = await store.AskAsync(puts, WriteTimeMax);
            errors += reply is ManyAnswered many ? many.Replies.Count(one => one is not Done) : keys.Length;
        }

        return new LoadResult(OtherKeys + Length, 0, 0, errors);
    }
}
