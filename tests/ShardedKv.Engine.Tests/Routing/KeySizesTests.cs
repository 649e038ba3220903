using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Scans;

namespace ShardedKv.Engine.Tests.Routing;

public sealed class KeySizesTests
{
    [Theory, InlineData(0, 7), InlineData(0, 1_000), InlineData(98, 1_000), InlineData(100, 1)]
    public void Pages_have_each_key_of_the_least_size_once_however_many_are_passed_over(long bytesMin, int limit)
    {
        var bench = new WatchBench(shards: 2);
        var count = limit == 7 ? 100 : 3 * ShardInspection.ExaminedRowsMax;
        var sizes = Enumerable.Range(0, count)
            .ToDictionary(number => Key.FromText($"{number:d5}"), number => number % 100);
        foreach (var chunk in sizes.Chunk(5_000))
        {
            bench.Do(new PutMany([.. chunk.Select(row => new Put(row.Key, new byte[row.Value]))]));
        }

        var scan = new Scan(KeyRange.All) { View = ScanView.Sizes, ValueBytesMin = bytesMin, Limit = limit };
        var (listed, pages) = (new List<(Key, long)>(), 0);
        do
        {
            var page = Assert.IsType<Scanned>(bench.Do(scan));
            Assert.InRange(page.Rows.Length, 0, limit);
            listed.AddRange(page.Rows.Select(row => (row.Key, ListedSize.Decode(row.Value.Span).Bytes)));
            (scan, pages) = (scan with { After = page.Next }, pages + 1);
        }
        while (scan.After is not null);

        Assert.Equal(sizes.Where(row => row.Value >= bytesMin).Select(row => (row.Key, (long)row.Value)), listed);
        Assert.True(pages > 1, "one page does a limited amount of work");
    }
}
