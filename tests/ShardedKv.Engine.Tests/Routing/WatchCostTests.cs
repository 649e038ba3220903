using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>A write pays only for the watchers of its key. Work is counted, not timed.</summary>
public sealed class WatchCostTests
{
    private const int Watchers = 3_000;
    private const int Writes = 100;

    [Fact]
    public void Neither_a_write_nor_a_tick_looks_at_idle_watchers()
    {
        var (alone, _) = Work(Waiting(1, out _));
        var (among, _) = Work(Waiting(Watchers, out _));

        // A search passes some nodes of the index for each doubling of the watchers.
        Assert.InRange(among - alone, 0, Writes * 3 * Math.Log2(Watchers));
    }

    [Fact]
    public void Idle_watchers_add_no_requests_and_no_allocations_to_a_write()
    {
        var (one, many) = (Waiting(1, out _), Waiting(Watchers, out _));
        Work(Waiting(1, out _));

        var (alone, among) = (Work(one).Allocated, Work(many).Allocated);

        Assert.Equal(one.Sent, many.Sent);
        Assert.InRange(among, 0, alone * 1.5);
    }

    [Fact]
    public void Watchers_that_have_left_cost_nothing_and_their_shards_are_soon_left_alone()
    {
        var bench = Waiting(Watchers, out var watches);

        watches.ForEach(bench.Cancel);
        var (visits, _) = Work(bench);
        bench.Pass(TimeSpan.FromMinutes(2));
        var sent = bench.Sent;
        Work(bench);

        Assert.Equal((0, 0L, sent), (bench.Watches.Count, visits, bench.Sent));
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public void The_index_finds_exactly_the_ranges_that_contain_a_key(int seed)
    {
        var random = new Random(seed);
        var (index, ranges) = (new RangeIndex<long>(), new Dictionary<long, KeyRange>());
        for (var number = 0L; number < 2_000; number++)
        {
            ranges[number] = random.Next(3) == 0 ? KeyRange.Prefix(AnyKey()) : new KeyRange(AnyEnd(), AnyEnd());
            index.Add(ranges[number], number, number);
            if (random.NextInt64(number + 1) is var gone && ranges.Remove(gone, out var range))
            {
                index.Remove(range, gone);
            }

            var (key, found) = (AnyKey(), new List<long>());
            index.Find(key, found);
            Assert.Equal(ranges.Keys.Where(each => ranges[each].Contains(key)).Order(), found.Order());
        }

        Key AnyKey() => Key.Of(random.GetItems<byte>([0, 1, 2, 255], random.Next(1, 4)));

        Key? AnyEnd() => random.Next(10) == 0 ? null : AnyKey();
    }

    [Fact]
    public void Writes_cost_nothing_extra_five_seconds_after_the_last_watcher_has_left()
    {
        var bench = new WatchBench();
        SessionToken? from = bench.Begin(KeyRange.All);
        bench.Write(new Put(Key.FromText("seen"), default));
        Assert.Single(bench.Read(KeyRange.All, ref from));
        bench.Pass(TimeSpan.FromSeconds(5));
        var sent = bench.Sent;

        bench.Write(new Put(Key.FromText("unwatched"), default));
        bench.Write(new Put(Key.FromText("unwatched"), default));

        Assert.Equal(sent, bench.Sent);
        var renewals = 0;
        bench.Loses = request => (renewals += request is KeepChanges ? 1 : 0) < 0;
        Assert.NotEmpty(bench.Read(KeyRange.All, ref from));
        Assert.Equal(0, renewals);
    }

    [Fact]
    public void A_slow_shard_gets_few_renewals_however_often_watchers_come_and_go()
    {
        var (bench, range) = (new WatchBench(), KeyRange.Only(Key.FromText("k")));
        var from = bench.Begin(range);
        var renewals = 0;
        bench.Loses = request => request is KeepChanges && ++renewals > 0;

        for (var watcher = 0; watcher < 5; watcher++)
        {
            bench.Ask($"{watcher}", new Watch(range) { From = from }, TimeSpan.FromSeconds(1));
            bench.Pass(TimeSpan.FromSeconds(6));
        }

        // After 0, 1, 3, 7 and 15 seconds, and one more when the first request has ended.
        Assert.InRange(renewals, 5, 6);
    }

    private static WatchBench Waiting(int count, out List<Watch> watches)
    {
        var bench = new WatchBench { IsEmbedded = true };
        var from = bench.Begin(KeyRange.All);
        watches = [.. Enumerable.Range(0, count).Select(i => new Watch(KeyRange.Prefix($"{i}/idle")) { From = from })];
        foreach (var (place, watch) in watches.Index())
        {
            bench.Ask($"{place}", watch, TimeSpan.FromHours(1));
        }

        return bench;
    }

    /// <summary>Writes keys that lie between the watched ranges, with a tick after each.</summary>
    private static (long Visits, long Allocated) Work(WatchBench bench)
    {
        var (visits, allocated) = (bench.Watches.Visits, GC.GetAllocatedBytesForCurrentThread());
        for (var i = 0; i < Writes; i++)
        {
            bench.Write(new Put(Key.FromText($"{i * 29}/busy"), default));
            bench.Pass(TimeSpan.FromMilliseconds(250));
        }

        return (bench.Watches.Visits - visits, GC.GetAllocatedBytesForCurrentThread() - allocated);
    }
}
