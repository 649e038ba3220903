using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Scans over all shards of a group, by way of the router, against a sorted list.</summary>
public sealed class ScanTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    private readonly GroupUnderTest _group;
    private readonly Router<string> _router = new(new RouterOptions(), () => new SessionId(Guid.NewGuid()), new NodeName("n1"));
    private readonly SortedDictionary<Key, string> _expected = [];
    private long _sequence;
    private int _answers;

    public ScanTests()
        : this(shards: 8)
    {
    }

    /// <param name="groups">The router asks each group by itself. One store answers for all of them.</param>
    private ScanTests(int shards, int groups = 1)
    {
        _group = GroupUnderTest.Serving(shards: shards);
        var configuration = GroupUnderTest.Configuration(1, shards, groups);
        var placements = configuration.Shards.Select(shard => shard.Group).Distinct().ToImmutableSortedDictionary(
            group => group, group => new Placement(group, 1, [new(new ReplicaId(1), new NodeName("n1"), default)]));
        _router.Configure(
            new MetaState(
                new ClusterId(new Guid(1, 0, 0, new byte[8])), new StoreLimits(), shards, 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty, [configuration],
                placements, 1, "test", 2, 3),
            new MonotonicTime(0));
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6), InlineData(7), InlineData(8)]
    public void Parts_of_any_size_show_every_key_once_and_in_order(int seed)
    {
        ShowsEveryKeyOnce(seed);
        new ScanTests(shards: 8, groups: 8).ShowsEveryKeyOnce(seed);
    }

    [Fact]
    public void An_answer_ends_where_its_bytes_do_and_says_where_to_go_on()
    {
        for (var i = 0; i < 12; i++)
        {
            Put($"large{i:00}", new string('v', StoreLimits.ValueBytesCeiling));
        }

        var first = Ask(new Scan(KeyRange.All));

        Assert.InRange(first.Rows.Length, 1, 1 + (Scan.BytesMax / StoreLimits.ValueBytesCeiling));
        Assert.Equal(first.Rows[^1].Key, first.Next);
        Assert.Equal(12, Whole(new Scan(KeyRange.All)).Count);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Large_rows_that_are_dropped_while_the_shards_reply_come_in_later_answers(bool descending)
    {
        var many = new ScanTests(shards: 32, groups: 32);
        for (var i = 0; i < 60; i++)
        {
            many.Put($"k{i:00}", new string('v', i % 4 == 0 ? 10 : StoreLimits.ValueBytesCeiling - i));
        }

        var rows = many.Whole(new Scan(KeyRange.All) { Descending = descending });

        var expected = many._expected.Select(row => (row.Key, row.Value.Length));
        Assert.Equal(descending ? expected.Reverse() : expected, rows.Select(row => (row.Key, row.Value.Length)));
    }

    /// <summary>The first answer may come after as many as one step passes over, and so on, but no key among them is left out.</summary>
    [Theory]
    [InlineData(ScanContent.Values, false, 10_000), InlineData(ScanContent.Keys, true, 10_000), InlineData(ScanContent.Values, false, 3)]
    public void Thousands_of_keys_that_have_expired_are_passed_over_in_several_steps(ScanContent content, bool descending, int limit)
    {
        var tests = new ScanTests(shards: 1);
        tests.Put("a", "1");
        tests.PutExpiring(ShardScan.ExpiredSkippedMax + 5, "b");
        tests.Put("b00007x", "2");
        tests.PutExpiring(ShardScan.ExpiredSkippedMax, "c");
        tests.Put("d", "3");
        tests._group.Now = tests._group.Now.After(2);
        tests.Put("e", "4");
        var scan = new Scan(KeyRange.All) { Content = content, Descending = descending, Limit = limit };

        var whole = tests.Whole(scan);

        string[] keys = ["a", "b00007x", "d", "e"];
        Assert.Equal(descending ? keys.Reverse() : keys, whole.Select(row => row.Key.ToString()));
        Assert.True(tests._answers >= 3, $"{tests._answers} answers");
        Assert.Equal(4, tests.Ask(scan with { Content = ScanContent.Count }).Count);
    }

    [Fact]
    public void A_scan_tells_the_moment_of_each_shard_for_session_reads()
    {
        Put("a", "1");
        Put("b", "2");

        var seen = Ask(new Scan(KeyRange.All)).Seen;

        Assert.Equal(2, seen.Marks.Sum(mark => mark.Revision.Value));
        Assert.NotNull(seen.Cluster);
    }

    [Fact]
    public void One_shard_that_does_not_answer_leaves_no_scan_that_passes_for_whole()
    {
        var tests = new ScanTests(shards: 8, groups: 8);
        tests.Put("a", "1");
        tests._router.Accept("client", new Scan(KeyRange.All), Deadline, new MonotonicTime(0));
        var parts = tests.Effects();
        foreach (var part in parts.Skip(1))
        {
            tests.Serve(part.Request);
        }

        Assert.Empty(tests.Effects());
        tests._router.Tick(new MonotonicTime(6_000));

        Assert.IsType<Unavailable>(Assert.Single(tests.Effects()).Reply);
        Assert.Equal(0, tests._router.Waiting);
    }

    [Theory]
    [InlineData("{cart17}/", 1), InlineData("{cart17}", 1), InlineData("carts/{cart17}/x", 1), InlineData("{cart17", 8), InlineData("{}", 8), InlineData("cart17", 8)]
    public void Keys_that_belong_together_are_asked_of_their_shard_alone(string prefix, int shards) =>
        Assert.Equal(shards, new ScanCoordinator(new Scan(KeyRange.Prefix(prefix)))
            .Begin(GroupUnderTest.Configuration(1, 8), KeyHashing.Tag)
            .Sum(part => 1 + ((ScanShard)part).Others.Length));

    [Fact]
    public void More_scans_than_there_is_room_for_wait_and_are_answered()
    {
        Put("a", "1");
        var scans = new RouterOptions().ScansMax + 1;
        for (var i = 0; i < scans; i++)
        {
            _router.Accept($"client {i}", new Scan(KeyRange.All), Deadline, new MonotonicTime(0));
        }

        var answers = 0;
        for (var time = 0; answers < scans && time < 1_000; time += 50)
        {
            foreach (var effect in Effects())
            {
                answers += effect.Reply is Scanned ? 1 : 0;
                if (effect.Reply is null)
                {
                    Serve(effect.Request);
                }
            }

            _router.Tick(new MonotonicTime(time));
        }

        Assert.Equal(scans, answers);
    }

    [Fact]
    public void A_cluster_with_nodes_that_do_not_know_scans_says_not_yet()
    {
        var bench = new RoutingBench();
        bench.Configure(featureLevel: FeatureLevels.Scans - 1);
        bench.Router.Accept("client", new Scan(KeyRange.All), Deadline, bench.Now);

        Assert.True(bench.Router.TryNextEffect(out var effect));
        Assert.Equal(RejectReason.FeatureLevel, Assert.IsType<Rejected>(effect.Reply).Reason);
    }

    [Theory]
    [InlineData("ab", "ab", true), InlineData("ab", "abc", true), InlineData("ab", "ac", false), InlineData("ab", "a", false)]
    public void A_prefix_takes_itself_and_what_begins_with_it(string prefix, string key, bool isIn) =>
        Assert.Equal(isIn, KeyRange.Prefix(prefix).Contains(Key.FromText(key)));

    [Fact]
    public void A_prefix_of_the_greatest_bytes_has_no_end() =>
        Assert.True(KeyRange.Prefix(Key.Of(new byte[] { 0xFF })).Contains(Key.Of(new byte[] { 0xFF, 0xFF, 0xFF })));

    private static KeyRange RangeOf(Random random) => random.Next(4) switch
    {
        0 => KeyRange.All,
        1 => KeyRange.Prefix(new string((char)('a' + random.Next(3)), 1 + random.Next(3))),
        2 => new KeyRange(Key.FromText($"a{random.Next(9)}"), Key.FromText($"b{random.Next(9)}")),
        _ => new KeyRange(null, Key.FromText("bb")),
    };

    private void ShowsEveryKeyOnce(int seed)
    {
        var random = new Random(seed);
        for (var i = random.Next(400); i > 0; i--)
        {
            Put(new string((char)('a' + random.Next(3)), 1 + random.Next(3)) + random.Next(300), random.Next(3) == 0 ? new string('x', random.Next(40_000)) : $"{i}");
        }

        for (var round = 0; round < 20; round++)
        {
            var scan = new Scan(RangeOf(random))
            {
                Limit = 1 + random.Next(random.Next(2) == 0 ? 5 : Scan.LimitMax),
                Descending = random.Next(2) == 0,
                Content = random.Next(2) == 0 ? ScanContent.Values : ScanContent.Keys,
            };
            var expected = _expected.Where(row => scan.Range.Contains(row.Key)).Select(row => (row.Key, scan.Content == ScanContent.Keys ? "" : row.Value));

            Assert.Equal(scan.Descending ? expected.Reverse() : expected, Whole(scan));
            Assert.Equal(expected.Count(), Ask(scan with { Content = ScanContent.Count }).Count);
        }
    }

    private List<(Key Key, string Value)> Whole(Scan scan)
    {
        var rows = new List<(Key Key, string Value)>();
        while (true)
        {
            var part = Ask(scan);
            _answers++;
            Assert.InRange(part.Rows.Length, 0, scan.Limit);
            Assert.NotEqual(scan.After, part.Next ?? Key.FromText("another"));
            Assert.Equal(part.Rows.Length, part.Count);
            rows.AddRange(part.Rows.Select(row => (row.Key, Encoding.UTF8.GetString(row.Value.Span))));
            if (part.Next is null)
            {
                return rows;
            }

            scan = scan with { After = part.Next };
        }
    }

    private void Put(string key, string value)
    {
        Assert.IsType<Done>(_group.Apply(GroupUnderTest.Put(++_sequence, key, value, lowWater: _sequence - 1)));
        _expected[Key.FromText(key)] = value;
    }

    private void PutExpiring(int count, string prefix)
    {
        foreach (var part in Enumerable.Range(0, count).Chunk(1000))
        {
            _group.ApplyAll([.. part.Select(number => GroupUnderTest.Of(
                ++_sequence, new Put(Key.FromText($"{prefix}{number:00000}"), default) { ExpiresAfter = TimeSpan.FromMilliseconds(1) }, lowWater: _sequence - 1))]);
        }
    }

    /// <summary>As it comes over the wire.</summary>
    private Scanned Ask(Scan scan)
    {
        _router.Accept("client", RequestCodec.Decode(RequestCodec.Encode(scan)), Deadline, new MonotonicTime(0));
        while (true)
        {
            foreach (var effect in Effects())
            {
                if (effect.Reply is { } reply)
                {
                    return Assert.IsType<Scanned>(ReplyCodec.Decode(ReplyCodec.Encode(reply)));
                }

                Serve(effect.Request);
            }
        }
    }

    private void Serve(PendingRequest<string> part)
    {
        using var snapshot = _group.Store.Snapshot();
        _router.Replied(part.Correlation, ReplyCodec.Decode(ReplyCodec.Encode(_group.Machine.Read(RequestCodec.Decode(part.Bytes), snapshot))), new MonotonicTime(0));
    }

    private List<RoutingEffect<string>> Effects()
    {
        var effects = new List<RoutingEffect<string>>();
        while (_router.TryNextEffect(out var effect))
        {
            effects.Add(effect);
        }

        return effects;
    }
}
