using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Watches by way of a region, which hears each shard's changes once for all who wait.</summary>
public sealed class WatchTests
{
    private static readonly Key A = Key.FromText("a");
    private static readonly Key B = Key.FromText("b");

    private readonly WatchBench _bench = new();

    /// <summary>Some are far behind what the region has heard lately, some ahead of it, and nobody misses anything or is told twice.</summary>
    [Trait("Scenario", "44")]
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public void Whoever_goes_on_where_he_was_is_told_every_change_once_and_in_its_shards_order(int seed)
    {
        var random = new Random(seed);
        KeyRange[] ranges = [KeyRange.All, KeyRange.Prefix("k1"), KeyRange.Only(Key.FromText("k7")), new KeyRange(Key.FromText("k3"), Key.FromText("k5"))];
        var froms = new SessionToken?[ranges.Length];
        var told = ranges.Select((range, i) => _bench.Read(range, ref froms[i])).ToArray();
        Assert.All(told, Assert.Empty);

        var written = new List<(Key Key, string Change)>();
        for (var round = 0; round < 150; round++)
        {
            for (var i = random.Next(12); i > 0; i--)
            {
                var key = Key.FromText($"k{random.Next(12)}");
                var text = random.Next(20) == 0 ? new string('x', random.Next(KeyChange.ValueBytesMax)) : $"{round}.{i}";
                if (_bench.Write(random.Next(4) == 0 ? new Delete(key) : new Put(key, GroupUnderTest.IfValue(text).Value)) is Done done)
                {
                    written.Add((key, $"{key}={(_bench.Group.Get(key.ToString()) is Found ? text : ChangeKind.Deleted)}{done.Mark}"));
                }
            }

            var reader = random.Next(ranges.Length);
            told[reader].AddRange(_bench.Read(ranges[reader], ref froms[reader]));
        }

        for (var i = 0; i < ranges.Length; i++)
        {
            told[i].AddRange(_bench.Read(ranges[i], ref froms[i]));
            var expected = written.Where(change => ranges[i].Contains(change.Key)).Select(change => change.Change);
            Assert.Equal(expected.GroupBy(Shard).OrderBy(shard => shard.Key).SelectMany(shard => shard), told[i].GroupBy(Shard).OrderBy(shard => shard.Key).SelectMany(shard => shard));
        }

        static string Shard(string change) => change[change.LastIndexOf('s')..change.LastIndexOf('v')];
    }

    [Fact]
    public void Everybody_who_waits_is_told_of_a_change_and_nobody_of_another_key()
    {
        foreach (var (client, range) in new[] { ("a", KeyRange.Only(A)), ("b", KeyRange.Only(B)), ("all", KeyRange.All) })
        {
            SessionToken? from = null;
            _bench.Read(range, ref from);
            _bench.Ask(client, new Watch(range) { From = from });
        }

        _bench.Write(new Put(A, "1"u8.ToArray()), new Append(A, "2"u8.ToArray()));

        Assert.Equal(["1", "12"], Assert.IsType<Watched>(_bench.AnswerTo("a")).Changes.Select(change => System.Text.Encoding.UTF8.GetString(change.Value!.Value.Span)));
        Assert.Equal(_bench.AnswerTo("a"), Assert.IsType<Watched>(_bench.AnswerTo("all")) with { Next = ((Watched)_bench.AnswerTo("a")!).Next });
        Assert.Null(_bench.AnswerTo("b"));
    }

    [Fact]
    public void Who_watches_one_key_can_go_on_with_one_of_another_shard_and_misses_nothing()
    {
        var bench = new WatchBench { IsEmbedded = true };
        SessionToken? from = null;
        bench.Read(KeyRange.All, ref from);
        var shard = bench.Write(new Put(A, "0"u8.ToArray())).Mark!.Value.Shard;
        var other = Enumerable.Range(0, 100).Select(i => Key.FromText($"k{i}")).First(key => bench.Write(new Put(key, default)).Mark!.Value.Shard != shard);
        bench.Read(KeyRange.All, ref from);
        bench.Ask("all", new Watch(KeyRange.All) { From = from });
        bench.Write(new Put(A, "1"u8.ToArray()));
        from = Assert.IsType<Watched>(bench.AnswerTo("all")).Next;
        bench.Ask("several", new Watch(KeyRange.Prefix("a")) { From = from });
        bench.Ask("one", new Watch(KeyRange.Only(A)) { From = from });
        bench.Write(new Put(other, "2"u8.ToArray()));
        bench.Write(new Put(A, "3"u8.ToArray()));

        from = Assert.IsType<Watched>(bench.AnswerTo("one")).Next;

        Assert.Single(bench.Read(KeyRange.Only(other), ref from));
    }

    [Fact]
    public void The_place_of_a_change_is_a_place_to_go_on_from()
    {
        SessionToken? from = null;
        _bench.Read(KeyRange.All, ref from);
        _bench.Write(new Put(A, "1"u8.ToArray()), new Put(A, "2"u8.ToArray()), new Put(A, "3"u8.ToArray()));
        _bench.Ask("client", new Watch(KeyRange.All) { From = from });
        var changes = Assert.IsType<Watched>(_bench.AnswerTo("client")).Changes;

        from = from!.With(changes[1].At);

        Assert.Equal([WatchBench.Text(changes[2])], _bench.Read(KeyRange.All, ref from));
    }

    [Fact]
    public void What_a_shard_has_let_go_is_said_to_be_gone_and_never_left_out()
    {
        SessionToken? early = null, late = null;
        _bench.Read(KeyRange.Only(A), ref early);
        var writes = 0;
        for (var bytes = 0L; bytes < 2 * ChangeRows.HalfBytesMax; bytes += 50_000, writes++)
        {
            _bench.Write(new Put(A, new byte[50_000]));
            if (writes == 200)
            {
                _bench.Read(KeyRange.Only(A), ref late);
            }
        }

        _bench.Ask("early", new Watch(KeyRange.Only(A)) { From = early });

        Assert.IsType<Compacted>(_bench.AnswerTo("early"));
        Assert.Equal(writes - 201, _bench.Read(KeyRange.Only(A), ref late).Count);
    }

    [Fact]
    public void A_long_value_is_told_while_it_is_the_keys()
    {
        SessionToken? from = null;
        _bench.Read(KeyRange.All, ref from);
        _bench.Write(new Put(A, new byte[KeyChange.ValueBytesMax + 1]), new Put(A, new byte[KeyChange.ValueBytesMax + 2]));

        _bench.Ask("client", new Watch(KeyRange.All) { From = from });

        Assert.Equal([null, KeyChange.ValueBytesMax + 2], Assert.IsType<Watched>(_bench.AnswerTo("client")).Changes.Select(change => change.Value?.Length));
    }

    [Fact]
    public void A_restore_is_no_change_that_could_be_told()
    {
        SessionToken? from = null;
        _bench.Read(KeyRange.All, ref from);
        _bench.Ask("client", new Watch(KeyRange.All) { From = from });
        var shard = GroupUnderTest.Configuration(1, 8).Find(A.RoutingKey)!;

        _bench.Group.ApplyBytes(GroupCommandCodec.Encode(new Restore(new(Guid.NewGuid()), shard.Shard, shard.Range, new Revision(5), 0, false, [new(A, new Revision(3), "1"u8.ToArray())])));
        _bench.CarryOut();

        Assert.IsType<Compacted>(_bench.AnswerTo("client"));
    }

    [Fact]
    public void A_shard_that_nobody_watches_keeps_nothing_after_a_day()
    {
        SessionToken? from = null;
        _bench.Read(KeyRange.Only(A), ref from);
        _bench.Write(new Put(A, "1"u8.ToArray()));
        var kept = _bench.Group.Store.Snapshot().Scan(new byte[] { 1 }, new byte[] { 2 }).Count(
            row => ShardedKv.Engine.Store.StoreKeys.IsChanges(row.Key.Span));
        _bench.Pass(TimeSpan.FromMinutes(3));

        _bench.Group.Now = _bench.Group.Now.After((long)KeepChanges.For.TotalMilliseconds + 1);
        _bench.Write(new Put(A, "2"u8.ToArray()));

        Assert.Equal(1, kept);
        Assert.DoesNotContain(_bench.Group.Store.Snapshot().Scan(new byte[] { 1 }, new byte[] { 2 }), row => ShardedKv.Engine.Store.StoreKeys.IsChanges(row.Key.Span));
        _bench.Ask("client", new Watch(KeyRange.Only(A)) { From = from });
        Assert.IsType<Compacted>(_bench.AnswerTo("client"));
    }

    [Fact]
    public void A_cluster_with_nodes_that_do_not_know_watches_says_not_yet()
    {
        var bench = new RoutingBench();
        bench.Configure(featureLevel: FeatureLevels.Watches - 1);
        bench.Router.Accept("client", new Watch(KeyRange.All), TimeSpan.FromSeconds(5), bench.Now);

        Assert.True(bench.Router.TryNextEffect(out var effect));
        Assert.Equal(RejectReason.FeatureLevel, Assert.IsType<Rejected>(effect.Reply).Reason);
    }
}
