using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Tests.Groups;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Many keys in one request, by way of the router, on the shards of a group.</summary>
public sealed class ManyTests
{
    private const int Shards = 8;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    private readonly GroupUnderTest _group = GroupUnderTest.Serving(shards: Shards);
    private readonly List<KvRequest> _served = [];
    private RoutingBench _bench = Region();

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6)]
    public void Every_key_is_answered_at_its_place_as_if_it_had_come_alone(int seed)
    {
        var random = new Random(seed);
        var expected = new Dictionary<Key, string>();
        for (var round = 0; round < 20; round++)
        {
            Put[] puts = [.. Enumerable.Range(0, 1 + random.Next(60)).Select(put => PutOf($"k{random.Next(40)}", $"{round}.{put}"))];
            var written = Ask(new PutMany([.. puts]) { Id = random.Next(2) == 0 ? RequestId.FromText($"{round}") : null });
            foreach (var put in puts)
            {
                expected[put.Key] = Text(put.Value);
            }

            Key[] keys = [.. Enumerable.Range(0, 1 + random.Next(60)).Select(_ => Key.FromText($"k{random.Next(50)}"))];
            var read = Ask(new GetMany([.. keys]));

            Assert.Equal(puts.Length, written.Replies.Length);
            Assert.All(written.Replies, reply => Assert.IsType<Done>(reply));
            Assert.Equal(keys.Select(key => expected.GetValueOrDefault(key)), read.Replies.Select(reply => reply is Found found ? Text(found.Value) : null));
            Assert.All(read.Replies.Zip(keys), answered => Assert.Equal(_group.Text(answered.Second.ToString()), answered.First is Found found ? $"{Text(found.Value)}@{found.Revision}" : "NotFound"));
        }
    }

    [Fact]
    public void A_thousand_keys_cost_each_shard_one_request_and_a_second_one_to_see_that_they_have_not_changed()
    {
        Key[] keys = [.. Enumerable.Range(0, 1000).Select(key => Key.FromText($"k{key}"))];

        Ask(new PutMany([.. keys.Select(key => new Put(key, default))]));
        Assert.Equal(Shards, _served.Count);

        Ask(new GetMany([.. keys]));
        Assert.Equal(3 * Shards, _served.Count);
    }

    [Fact]
    public void More_than_a_batch_takes_goes_to_a_shard_in_turn_and_the_last_put_of_a_key_stays()
    {
        Ask(new PutMany([PutOf("k", "")]));
        _bench.Accept("client", new PutMany([.. Enumerable.Range(0, 2500).Select(put => PutOf("k", $"{put}"))]), Deadline);

        foreach (var length in (int[])[1000, 1000, 500])
        {
            var sent = Assert.Single(_bench.Effects()).Request;
            Assert.Equal(length, Assert.IsType<Batch>(sent.Request).Operations.Length);
            Serve(sent);
        }

        Assert.Equal("2499", _group.Text("k").Split('@')[0]);
    }

    [Fact]
    public void Puts_are_split_by_their_bytes_too()
    {
        Ask(new PutMany([.. Enumerable.Range(0, 7).Select(put => PutOf("k", new string((char)('a' + put), 1_048_576)))]));

        Assert.Equal([1, 1, 1, 1, 1, 1, 1], _served.Select(batch => ((Batch)batch).Operations.Length));
        Assert.StartsWith("gggg", _group.Text("k"), StringComparison.Ordinal);
    }

    [Fact]
    public void Values_without_room_say_so_at_their_places_and_come_when_they_are_asked_for_again()
    {
        Key[] keys = [.. Enumerable.Range(0, 30).Select(key => Key.FromText($"large{key}"))];
        foreach (var part in keys.Chunk(10))
        {
            Ask(new PutMany([.. part.Select(key => new Put(key, new byte[500_000]))]));
        }

        var left = keys;
        var rounds = 0;
        for (; left.Length > 0; rounds++)
        {
            var shown = Ask(new GetMany([.. left]));
            Assert.InRange(shown.Replies.Sum(reply => reply is Found found ? found.Value.Length : 0), 1, GetMany.ReadBytesMax);
            left = [.. left.Where((_, place) => shown.Replies[place] is not Found)];
            Assert.Equal(left.Length, shown.Replies.Count(reply => reply is Rejected { Reason: RejectReason.BatchBounds }));
        }

        Assert.Equal(2, rounds);
    }

    [Fact]
    public void A_shard_that_is_away_costs_its_own_keys()
    {
        Key[] keys = [.. Enumerable.Range(0, 100).Select(key => Key.FromText($"k{key}"))];
        Ask(new PutMany([.. keys.Select(key => new Put(key, default))]));

        var read = AskWithoutFirst(new GetMany([.. keys]));
        var written = AskWithoutFirst(new PutMany([.. keys.Select(key => new Put(key, default))]));

        Assert.Equal(100, read.Replies.Count(reply => reply is Found) + read.Replies.Count(reply => reply is Unavailable));
        Assert.IsType<Unavailable>(read.Replies[0]);
        Assert.Equal(100, written.Replies.Count(reply => reply is Done) + written.Replies.Count(reply => reply is OutcomeUnknown));
        Assert.IsType<OutcomeUnknown>(written.Replies[0]);
        Assert.Equal(0, _bench.Router.Waiting);
    }

    /// <summary>A batch whose outcome is open may be done after those that follow it.</summary>
    [Fact]
    public void Nothing_is_put_behind_a_batch_whose_outcome_is_not_known()
    {
        Ask(new PutMany([PutOf("k", "")]));
        var whole = AskWithoutFirst(new PutMany([.. Enumerable.Range(0, 1500).Select(put => PutOf("k", $"{put}"))]));

        Assert.All(whole.Replies[..Batch.OperationsMax], reply => Assert.IsType<OutcomeUnknown>(reply));
        Assert.All(whole.Replies[Batch.OperationsMax..], reply => Assert.Contains("nothing was done for this one", Assert.IsType<Unavailable>(reply).Reason, StringComparison.Ordinal));
    }

    [Fact]
    public void Under_its_id_a_request_is_done_once_at_whatever_region_and_only_the_same_request()
    {
        var puts = new PutMany([.. Enumerable.Range(0, 3000).Select(put => PutOf($"k{put % 20}", $"{put}"))]) { Id = RequestId.FromText("once") };
        var first = Ask(puts);
        var text = _group.Text("k7");
        Ask(new PutMany([PutOf("k7", "newer")]));

        _bench = Region();
        var again = Ask(puts);
        var other = Ask(puts with { Puts = puts.Puts.SetItem(7, PutOf("k7", "another")) });

        Assert.Equal(first.Replies.AsEnumerable(), again.Replies);
        Assert.Equal("2987", text.Split('@')[0]);
        Assert.StartsWith("newer@", _group.Text("k7"), StringComparison.Ordinal);
        Assert.Equal(RejectReason.RequestIdReused, Assert.IsType<Rejected>(other.Replies[7]).Reason);
    }

    /// <summary>Nobody can say yet whether it is there. The others do not wait for that.</summary>
    [Fact]
    public void A_key_whose_end_is_about_to_be_logged_is_left_to_the_next_request()
    {
        Ask(new PutMany([PutOf("a", "1"), PutOf("b", "2") with { ExpiresAfter = TimeSpan.FromSeconds(1) }, PutOf("c", "3")]));
        using var snapshot = _group.Store.Snapshot();
        var (a, b, c) = (Key.FromText("a"), Key.FromText("b"), Key.FromText("c"));
        var after = new LogTime(GroupUnderTest.Start.UnixMilliseconds + 1001);

        Assert.IsType<Found>(Assert.Single(Assert.IsType<ManyAnswered>(_group.Machine.Read(new GetShardKeys([a, b, c], ReadTier.Linearizable, 99), snapshot, after)).Replies));
        Assert.IsType<Busy>(_group.Machine.Read(new GetShardKeys([b, c], ReadTier.Linearizable, 99), snapshot, after));
        Assert.Equal(3, Assert.IsType<ManyAnswered>(_group.Machine.Read(new GetShardKeys([a, b, c], ReadTier.Eventual, 99), snapshot, after)).Replies.Length);
    }

    /// <summary>It waits for scans; asked again, it would only be done twice.</summary>
    [Theory, InlineData(16, 1), InlineData(17, 5)]
    public void A_shard_has_more_time_for_more_keys(int keys, int seconds)
    {
        _bench.AcceptOne("client", new GetMany([.. Enumerable.Repeat(Key.FromText("k"), keys)]), TimeSpan.FromSeconds(10));

        _bench.Pass(TimeSpan.FromSeconds(seconds) - TimeSpan.FromMilliseconds(1));
        Assert.Empty(_bench.Effects());

        _bench.Pass(TimeSpan.FromMilliseconds(1));
        Assert.Single(_bench.Effects());
    }

    [Fact]
    public void A_session_reads_what_it_has_put()
    {
        var seen = Ask(new PutMany([PutOf("a", "1"), PutOf("b", "2")])).Seen;

        _bench.Accept("client", new GetMany([Key.FromText("a"), Key.FromText("b")]) { Tier = ReadTier.Session(seen) }, Deadline);
        var behind = GroupUnderTest.Serving(shards: Shards);

        Assert.Equal(2, seen.Marks.Sum(mark => mark.Revision.Value));
        Assert.All(_bench.Effects(), sent =>
        {
            using var snapshot = behind.Store.Snapshot();
            Assert.IsType<TooStale>(behind.Machine.Read(RequestCodec.Decode(sent.Request.Bytes), snapshot));
        });
    }

    [Fact]
    public void What_cannot_be_asked_for_is_refused_as_a_whole_and_says_why()
    {
        var (key, put) = (Key.FromText("k"), PutOf("k", "v"));
        (string Detail, RejectReason Reason, KvRequest Request)[] refused =
        [
            ("the request has no keys", RejectReason.Malformed, new GetMany([])),
            ("the request has no keys", RejectReason.Malformed, new GetMany(default)),
            ("key 2 of the request is empty", RejectReason.Malformed, new GetMany([key, default])),
            ("the request has 10001 keys, at most 10000", RejectReason.BatchBounds, new GetMany([.. Enumerable.Repeat(key, 10_001)])),
            ("the request has keys of 2100000 bytes", RejectReason.BatchBounds, new GetMany([.. Enumerable.Repeat(Key.Of(new byte[1000]), 2100)])),
            ("the request has no puts", RejectReason.Malformed, new PutMany([])),
            ("the request has no puts", RejectReason.Malformed, new PutMany(default)),
            ("put 1 of the request has no key", RejectReason.Malformed, new PutMany([null!])),
            ("put 2 of the request has no key", RejectReason.Malformed, new PutMany([put, new Put(default, default)])),
            ("put 1 of the request has a lock token", RejectReason.Malformed, new PutMany([put with { Holding = new LockToken(key, 1) }])),
            ("put 2 of the request has an id", RejectReason.Malformed, new PutMany([put, put with { Id = RequestId.FromText("a") }])),
            ("the request has 10001 puts, at most 10000", RejectReason.BatchBounds, new PutMany([.. Enumerable.Repeat(put, 10_001)])),
            ("the request has keys and values of 9000009 bytes", RejectReason.BatchBounds, new PutMany([.. Enumerable.Repeat(new Put(key, new byte[1_000_000]), 9)])),
            (
                "the TTL of a key or lock must be positive",
                RejectReason.ExpiryBounds, new PutMany([put, put with { ExpiresAfter = TimeSpan.Zero }])),
            ("the value has 1048577 bytes", RejectReason.ValueBounds, new PutMany([put, new Put(key, new byte[1_048_577])])),
        ];

        foreach (var (detail, reason, request) in refused)
        {
            var reply = Assert.IsType<Rejected>(_bench.AcceptOne("client", request, Deadline).Reply);
            Assert.StartsWith(detail, reply.Detail, StringComparison.Ordinal);
            Assert.Equal(reason, reply.Reason);
        }
    }

    [Fact]
    public void A_cluster_with_nodes_that_do_not_know_it_says_not_yet()
    {
        (int Level, KvRequest Request)[] needs =
        [
            (FeatureLevels.ManyReads, new GetMany([Key.FromText("k")])),
            (FeatureLevels.Batches, new PutMany([PutOf("k", "v")])),
        ];
        foreach (var (level, request) in needs)
        {
            var bench = new RoutingBench();
            bench.Configure(featureLevel: level - 1);

            Assert.Equal(RejectReason.FeatureLevel, Assert.IsType<Rejected>(bench.AcceptOne("client", request, Deadline).Reply).Reason);
        }
    }

    private static RoutingBench Region()
    {
        var bench = new RoutingBench();
        bench.Configure(shards: Shards);
        return bench;
    }

    private static Put PutOf(string key, string value) => new(Key.FromText(key), Encoding.UTF8.GetBytes(value));

    private static string Text(ReadOnlyMemory<byte> value) => Encoding.UTF8.GetString(value.Span);

    private ManyAnswered Ask(KvRequest request)
    {
        var id = (request as KvWrite)?.Id;
        var heard = RequestCodec.Decode(RequestCodec.Encode(request));
        _bench.Accept("client", heard is KvWrite write ? write with { Id = id } : heard, Deadline);
        return Answer();
    }

    /// <summary>Whatever the shard of the first key is asked, nobody answers.</summary>
    private ManyAnswered AskWithoutFirst(KvRequest request)
    {
        _bench.Accept("client", request, Deadline);
        foreach (var part in _bench.Effects().Where(part => part.Request.Request.Key != request.Key))
        {
            Serve(part.Request);
        }

        Assert.Empty(_bench.Effects());
        _bench.Pass(Deadline);
        return Answer();
    }

    private ManyAnswered Answer()
    {
        while (true)
        {
            foreach (var effect in _bench.Effects())
            {
                if (effect.Reply is { } reply)
                {
                    return Assert.IsType<ManyAnswered>(ReplyCodec.Decode(ReplyCodec.Encode(reply)));
                }

                Serve(effect.Request);
            }
        }
    }

    private void Serve(PendingRequest<string> part)
    {
        KvReply reply;
        if (part.IsWrite)
        {
            reply = (KvReply)Assert.Single(_group.ApplyBytes(part.Bytes.ToArray()));
        }
        else
        {
            using var snapshot = _group.Store.Snapshot();
            reply = ReplyCodec.Decode(ReplyCodec.Encode(_group.Machine.Read(RequestCodec.Decode(part.Bytes), snapshot)));
        }

        // A region's first write to a shard asks for its time.
        if (reply is not Rejected { Reason: RejectReason.SessionInFuture })
        {
            _served.Add(part.Request);
        }

        _bench.Router.Replied(part.Correlation, reply, _bench.Now);
    }
}
