using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>A listing asks each group once, and each shard only if the group cannot answer for all of them.</summary>
public sealed class GroupScanTests
{
    private const string TwoShards = "080b720b200a401048800862022030";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);
    private static readonly Scan All = new(KeyRange.All);

    [Theory]
    [InlineData(64, 3, 3), InlineData(1_024, 2, 4)]
    public void Every_shard_is_in_one_request_to_its_group(int shards, int groups, int requests)
    {
        var configuration = GroupUnderTest.Configuration(1, shards, groups);

        var parts = new ScanCoordinator(All).Begin(configuration, KeyHashing.Tag).Cast<ScanShard>().ToList();

        Assert.Equal(requests, parts.Count);
        Assert.Equal(
            configuration.Shards.Select(shard => shard.Range),
            parts.SelectMany(RangesOf).OrderBy(range => range.First));
        Assert.All(parts, part => Assert.Single(
            RangesOf(part).Select(range => configuration.Find(new RoutingKey((uint)range.First))!.Group).Distinct()));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_group_that_lacks_a_shard_or_finds_a_lock_is_asked_for_each_shard_at_once(bool isLocked)
    {
        var bench = new RoutingBench();
        bench.Configure(shards: 4);
        var sent = bench.AcceptOne("client", All, Deadline);

        bench.Reply(sent, isLocked ? KeyLocked.Instance : new WrongShard(new ConfigNumber(2)));

        var parts = bench.Effects();
        Assert.Equal(
            GroupUnderTest.Configuration(1, 4).Shards.Select(shard => shard.Range),
            parts.Select(part => Assert.Single(RangesOf((ScanShard)part.Request.Request))));
        parts.ForEach(part => bench.Reply(part, new Scanned([], 0, null)));
        Assert.Equal(new Scanned([], 0, null), Assert.Single(bench.Effects()).Reply);
    }

    [Fact]
    public void No_shard_is_listed_while_a_write_of_a_replaced_member_can_still_arrive_there()
    {
        var standing = new MemberLeaseState(Guid.NewGuid(), new MonotonicTime(60_000), [new ShardId(2)]);
        var bench = new RoutingBench(new RouterOptions { LeaseStatus = () => standing });
        bench.Configure(shards: 4);

        bench.Router.Accept("client", All, Deadline, bench.Now);

        Assert.Equal(
            GroupUnderTest.Configuration(1, 4).Shards.RemoveAt(2).Select(shard => shard.Range),
            bench.Effects().Select(part => Assert.Single(RangesOf((ScanShard)part.Request.Request))));
    }

    [Fact]
    public void A_replica_refuses_a_request_with_a_shard_of_another_group()
    {
        var group = GroupUnderTest.Serving(shards: 4, groups: 2);
        using var snapshot = group.Store.Snapshot();

        Assert.IsType<WrongShard>(group.Machine.Read(OfAllShards(All, 4), snapshot));
    }

    [Fact]
    public void A_replica_finds_the_lock_on_a_key_that_does_not_exist_yet_in_any_of_its_shards()
    {
        var (bench, keys) = (new BankBench(), BankBench.KeysInLockOrder(3));
        bench.Ask("writer", new Transaction([], [new Put(keys[1], default), new Put(keys[2], default)], []));
        while (bench.LockedKeys == 0)
        {
            Assert.True(bench.Step());
        }

        using var snapshot = bench.Group.Store.Snapshot();

        Assert.IsType<KeyLocked>(bench.Group.Machine.Serve(OfAllShards(All, 8), snapshot, bench.Group.Now));
    }

    [Fact]
    public void A_session_token_is_compared_with_every_shard()
    {
        var group = GroupUnderTest.Serving(shards: 4);
        var token = SessionToken.Empty.With(new ShardMark(new ShardId(3), new Revision(1)));
        using var snapshot = group.Store.Snapshot();

        var reply = group.Machine.Read(OfAllShards(All with { Tier = ReadTier.Session(token) }, 4), snapshot);

        Assert.IsType<TooStale>(reply);
    }

    [Theory]
    [InlineData(0), InlineData(7)]
    public void A_token_that_is_ahead_of_any_shard_is_refused(int shard)
    {
        var token = SessionToken.Empty.With(new ShardMark(new ShardId(shard), new Revision(3)));

        var reply = new BankBench().Do(All with { Tier = ReadTier.Session(token) });

        Assert.Equal(RejectReason.OtherCluster, Assert.IsType<Rejected>(reply).Reason);
    }

    [Fact]
    public void A_session_is_moved_past_an_expired_key_only_in_the_shard_of_that_key()
    {
        var (bench, keys) = (new BankBench(), BankBench.KeysOfShards(2));
        var hidden = bench.Do(new Put(keys[0], default) { ExpiresAfter = TimeSpan.FromMilliseconds(1) }).Mark!.Value;
        bench.Pass(5);
        var shown = bench.Do(new Put(keys[1], default)).Mark!.Value;

        var page = Assert.IsType<Scanned>(bench.Do(All with { Tier = ReadTier.Session(SessionToken.Empty) }));

        Assert.Equal(keys[1], Assert.Single(page.Rows).Key);
        Assert.Equal((hidden.Revision.Next(), shown.Revision), (page.Seen.Of(hidden.Shard), page.Seen.Of(shown.Shard)));
    }

    [Fact]
    public void A_listing_that_hides_an_expired_key_has_the_revision_that_it_has_read_so_a_watch_misses_nothing()
    {
        var (bench, keys) = (new BankBench(), BankBench.KeysOfShards(2));
        var hidden = bench.Do(new Put(keys[0], default) { ExpiresAfter = TimeSpan.FromMilliseconds(1) }).Mark!.Value;
        bench.Pass(5);
        bench.Do(new Put(keys[1], default));

        var page = Assert.IsType<Scanned>(bench.Do(All));

        Assert.Equal((keys[1], hidden.Revision), (Assert.Single(page.Rows).Key, page.Seen.Of(hidden.Shard)));
    }

    [Fact]
    public void Long_values_are_read_only_for_the_keys_that_are_returned()
    {
        var group = GroupUnderTest.Serving(shards: 8);
        for (var number = 1; number <= 40; number++)
        {
            group.Apply(GroupUnderTest.Put(number, $"k{number:00}", new string('v', 5_000), lowWater: number - 1));
        }

        using var snapshot = new CountingSnapshot(group.Store.Snapshot());
        var page = Assert.IsType<Scanned>(group.Machine.Read(OfAllShards(All with { Limit = 3 }, 8), snapshot));

        Assert.Equal(["k01 5000", "k02 5000", "k03 5000"], page.Rows.Select(row => $"{row.Key} {row.Value.Length}"));
        Assert.Equal(3, snapshot.LongRows);
    }

    [Fact]
    public void A_large_count_of_an_index_goes_on_in_the_whole_group_and_counts_nothing_twice_after_a_move()
    {
        var lookup = new Lookup(new(Key.FromText("things")), new Revision(1), IndexQuery.Of(7, [], null));
        var coordinator = new LookupCoordinator(lookup with { Content = ScanContent.Count }, isScan: false);
        var reached = Key.FromText("m");
        coordinator.Begin(GroupUnderTest.Configuration(1, 2), KeyHashing.Tag);

        var next = Assert.IsType<LookupShards>(coordinator.HandleReply(0, new LookedUp([], 1_000, reached)));
        Assert.Equal((2, reached), (next.Shards.Length, next.Lookup.After!.Value));

        coordinator.HandleReply(0, new WrongShard(new(2)));
        Assert.Equal([reached, reached],
            coordinator.PendingParts.Select(ask => ((LookupShards)ask.Request).Lookup.After!.Value));
        Assert.All(
            coordinator.PendingParts, ask => Assert.Null(coordinator.HandleReply(ask.Part, new LookedUp([], 5, null))));
        Assert.Equal(
            (1_010, null), Assert.IsType<LookedUp>(coordinator.Answer) is var sum ? (sum.Skipped, sum.Next) : default);
    }

    [Fact]
    public void A_damaged_lookup_is_refused_or_read_as_another_valid_one()
    {
        var ranges = FieldRanges.Union([new([1], [2]), new([5], null)]);
        var query =
            new IndexQuery(new([new(7, ranges), new(~7, ranges)]), [new([new(9, ranges)])]) { IsDescending = true };
        var lookup =
            new Lookup(new(Key.FromText("things")), new Revision(3), query) { After = Key.FromText("m"), Offset = 40 };
        var (bytes, random) =
            (RequestCodec.Encode(new LookupShards(lookup, [new(0, 16), new(32, 48)], 1_024)), new Random(1));
        Assert.Equal(bytes, RequestCodec.Encode(RequestCodec.Decode(bytes)));

        for (var round = 0; round < 20_000; round++)
        {
            var damaged = bytes[..random.Next(bytes.Length / 2, bytes.Length + 1)];
            damaged[random.Next(2, damaged.Length)] = (byte)random.Next(256);
            Assert.True(Record.Exception(() => RequestCodec.Encode(RequestCodec.Decode(damaged)))
                is null or CoreFormatException);
        }
    }

    [Fact]
    public void A_large_count_goes_on_in_each_shard_after_the_key_at_which_the_group_has_stopped()
    {
        var coordinator = new ScanCoordinator(All with { Content = ScanContent.Count });
        coordinator.Begin(GroupUnderTest.Configuration(1, 2), KeyHashing.Tag);

        coordinator.HandleReply(0, new Scanned([], ShardScan.CountMax, Key.FromText("m")));

        Assert.Equal(["m", "m"], coordinator.PendingParts.Select(ask => $"{((ScanShard)ask.Request).Scan.After}"));
        Assert.All(
            coordinator.PendingParts, ask => Assert.Null(coordinator.HandleReply(ask.Part, new Scanned([], 5, null))));
        Assert.Equal(ShardScan.CountMax + 10, Assert.IsType<Scanned>(coordinator.Answer).Count);
    }

    [Fact]
    public void A_request_for_several_shards_keeps_its_bytes()
    {
        var request = new ScanShard(All with { Limit = 10 }, new RoutingRange(0, 16), 1_024)
        {
            Others = [new RoutingRange(32, 48)],
        };

        var read = Assert.IsType<ScanShard>(RequestCodec.Decode(Convert.FromHexString(TwoShards)));

        Assert.Equal(TwoShards, Convert.ToHexStringLower(RequestCodec.Encode(request)));
        Assert.Equal(RangesOf(request), RangesOf(read));
        Assert.Equal((request.Scan, 1_024, FeatureLevels.FewerSteps), (read.Scan, read.BytesMax, read.NeededLevel));
    }

    [Theory]
    [InlineData(0, 16), InlineData(32, 32), InlineData(32, RoutingRange.EndMax + 1)]
    public void A_request_whose_shards_overlap_or_are_no_ranges_is_malformed(long first, long end)
    {
        var request = new ScanShard(All, new RoutingRange(0, 16), 1_024) { Others = [new RoutingRange(first, end)] };

        Assert.Throws<CoreFormatException>(() => RequestCodec.Decode(RequestCodec.Encode(request)));
    }

    private static IEnumerable<RoutingRange> RangesOf(ScanShard part) => part.Others.Prepend(part.Shard);

    private static KvRequest OfAllShards(Scan scan, int shards) => Assert.Single(
        new ScanCoordinator(scan).Begin(GroupUnderTest.Configuration(1, shards), KeyHashing.Tag));

    /// <summary>Counts the rows that it hands out at more than the length that a merge reads.</summary>
    private sealed class CountingSnapshot(IStoreSnapshot inner) : IStoreSnapshot
    {
        public int LongRows { get; private set; }

        public LogPosition Applied => inner.Applied;

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            var isFound = inner.TryGet(key, out value);
            Count(value);
            return isFound;
        }

        public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
            ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) => Scan(first, end, false, int.MaxValue);

        public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
            ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end, bool descending, int valueBytesMax)
        {
            foreach (var row in inner.Scan(first, end, descending, valueBytesMax))
            {
                Count(row.Value);
                yield return row;
            }
        }

        public void Dispose() => inner.Dispose();

        private void Count(ReadOnlyMemory<byte> row) => LongRows += row.Length > ShardScan.MergedRowBytesMax ? 1 : 0;
    }
}
