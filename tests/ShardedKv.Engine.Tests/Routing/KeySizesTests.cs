using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Transactions;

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

    [Fact]
    public void A_listing_waits_for_a_transaction_that_has_locked_one_of_its_keys()
    {
        var (bench, keys) = (new BankBench(regions: 2), BankBench.KeysInLockOrder(2));
        bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        bench.Ask("write", new Transaction([], [new Put(keys[0], new byte[3]), new Put(keys[1], new byte[3])], []));
        bench.Run(50);

        bench.Ask("list", new Scan(KeyRange.All) { View = ScanView.Sizes });
        bench.Run(200);
        Assert.Null(bench.AnswerTo("list"));
        bench.IsDelayed = _ => false;
        bench.Run(500);

        Assert.Contains(keys[0], Assert.IsType<Scanned>(bench.AnswerTo("list")).Rows.Select(row => row.Key));
    }
}
