using System.Text;
using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>The store in memory answers as the real one.</summary>
public sealed class KvTestRegionTests
{
    private static readonly Key Cart = Key.FromText("cart/17");

    private readonly KvTestRegion _store = new();

    [Fact]
    public async Task Writes_have_revisions_and_conditions_hold_to_them()
    {
        Assert.Equal(new NotFound(), Bare(await _store.AskAsync(new Get(Cart))));
        Assert.Equal(new Done(new Revision(1)), Bare(await _store.AskAsync(Put("book"))));
        Assert.Equal(new Done(new Revision(2)), Bare(await _store.AskAsync(new Append(Cart, ", pen"u8.ToArray()))));

        var late = Assert.IsType<ConditionFailed>(await _store.AskAsync(new CompareAndSet(Cart, new IfRevision(new Revision(1)), "late"u8.ToArray())));
        Assert.Equal(new Revision(2), late.Current!.Revision);
        Assert.Equal(new Done(new Revision(3)), Bare(await _store.AskAsync(new CompareAndSet(Cart, new IfRevision(new Revision(2)), "next"u8.ToArray()))));
        Assert.Equal("next", await ReadAsync());

        Assert.Equal(new Done(new Revision(4)), Bare(await _store.AskAsync(new CompareAndDelete(Cart, new IfPresent()))));
        Assert.IsType<NotFound>(await _store.AskAsync(new Delete(Cart)));
    }

    [Fact]
    public async Task A_write_under_an_id_is_done_once_within_the_hour()
    {
        var time = new TimeByHand();
        var store = new KvTestRegion(time);
        var append = new Append(Cart, "book "u8.ToArray()) { Id = RequestId.FromText("order-17") };

        var first = await store.AskAsync(append);
        Assert.Equal(first, await store.AskAsync(append));
        Assert.Equal(RejectReason.RequestIdReused, Assert.IsType<Rejected>(await store.AskAsync(Put("pen") with { Id = append.Id })).Reason);

        time.Passed += TimeSpan.FromMinutes(61);
        Assert.NotEqual(first, await store.AskAsync(append));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_loop_that_retries_while_it_may_send_again_counts_once(bool hasId)
    {
        var increment = new Increment(Cart) { Id = hasId ? RequestId.FromText("once") : null };
        _store.LoseNextAnswer();

        KvReply reply;
        do
        {
            reply = await _store.AskAsync(increment);
        }
        while (reply.MaySendAgain);

        Assert.IsType(hasId ? typeof(Counted) : typeof(OutcomeUnknown), reply);
        Assert.Equal("1", await ReadAsync());
    }

    [Fact]
    public async Task Many_keys_are_answered_one_by_one()
    {
        var other = Key.FromText("cart/18");
        var puts = new PutMany([Put("book"), new Put(other, default), Put("pen")]) { Id = RequestId.FromText("order-17") };

        var first = Assert.IsType<ManyAnswered>(await _store.AskAsync(puts));
        await _store.AskAsync(Put("late"));

        Assert.Equal(first.Replies.AsEnumerable(), Assert.IsType<ManyAnswered>(await _store.AskAsync(puts)).Replies);
        var found = Assert.IsType<ManyAnswered>(await _store.AskAsync(new GetMany([Cart, Key.FromText("cart/19"), other]))).Replies;
        Assert.Equal("late"u8.ToArray(), Assert.IsType<Found>(found[0]).Value.ToArray());
        Assert.Equal((typeof(NotFound), typeof(Found)), (found[1].GetType(), found[2].GetType()));
    }

    [Fact]
    public async Task A_transaction_over_several_shards_is_done_whole_or_not_at_all()
    {
        Key[] keys = [.. Enumerable.Range(0, 9).Select(at => Key.FromText($"stock/{at}"))];
        var take = new Transaction([new Compare(Cart, new IfAbsent())], [Put("book"), .. keys.Select(key => new Increment(key, -1))], [new Get(Cart)]) { Id = RequestId.FromText("order-17") };

        var first = Assert.IsType<TransactionDone>(await _store.AskAsync(take));
        Assert.Null(first.Conflict);
        Assert.All(first.Replies.Skip(1), reply => Assert.Equal(-1, Assert.IsType<Counted>(reply).Value));
        Assert.Equal(first, await _store.AskAsync(take));

        var second = Assert.IsType<TransactionDone>(await _store.AskAsync(take with { Id = null }));
        Assert.Equal((Cart, "book"), (second.Conflict, Encoding.UTF8.GetString(Assert.IsType<Found>(Assert.Single(second.Replies)).Value.Span)));

        var refused = Assert.IsType<TransactionRefused>(await _store.AskAsync(new Transaction([], [.. keys.Select(key => new Delete(key)), new Increment(Cart)], [])));
        Assert.Equal((Cart, RejectReason.NotANumber), (refused.Key, refused.Why.Reason));
        Assert.All(Assert.IsType<ManyAnswered>(await _store.AskAsync(new GetMany([.. keys]))).Replies, reply => Assert.IsType<Found>(reply));
    }

    [Fact]
    public async Task A_key_expires_when_its_time_has_passed()
    {
        var time = new TimeByHand();
        var store = new KvTestRegion(time);
        await store.AskAsync(Put("book") with { ExpiresAfter = TimeSpan.FromMinutes(10) });

        time.Passed += TimeSpan.FromMinutes(9);
        Assert.Equal(TimeSpan.FromMinutes(1), Assert.IsType<Found>(await store.AskAsync(new Get(Cart))).ExpiresIn);
        Assert.IsType<Done>(await store.AskAsync(new Expire(Cart, TimeSpan.FromMinutes(2))));

        time.Passed += TimeSpan.FromMinutes(2);
        Assert.IsType<NotFound>(await store.AskAsync(new Get(Cart)));
        Assert.Equal(RejectReason.ExpiryBounds, Assert.IsType<Rejected>(await store.AskAsync(Put("pen") with { ExpiresAfter = TimeSpan.Zero })).Reason);
    }

    [Fact]
    public async Task A_session_reads_what_it_has_written_and_bounds_are_those_of_the_store()
    {
        var written = await _store.AskAsync(Put("book"));
        var token = SessionToken.Empty.With(written.Mark!.Value);

        Assert.IsType<Found>(await _store.AskAsync(new Get(Cart) { Tier = ReadTier.Session(token) }));
        Assert.Equal(RejectReason.OtherCluster, Assert.IsType<Rejected>(await new KvTestRegion().AskAsync(new Get(Cart) { Tier = ReadTier.Session(token) })).Reason);
        Assert.Equal(RejectReason.ValueBounds, Assert.IsType<Rejected>(await _store.AskAsync(new Put(Cart, new byte[(1 << 20) + 1]))).Reason);
    }

    [Fact]
    public async Task Planned_failures_wait_for_the_request_that_can_be_answered_so()
    {
        _store.AnswerNext(new OutcomeUnknown("the leader is gone"));
        _store.AnswerNext(new Busy(TimeSpan.FromMilliseconds(1)), to: request => request.Key == Key.FromText("other"));

        Assert.IsType<NotFound>(await _store.AskAsync(new Get(Cart)));
        Assert.Equal(new OutcomeUnknown("the leader is gone"), await _store.AskAsync(Put("book")));
        Assert.IsType<NotFound>(await _store.AskAsync(new Get(Cart)));
        Assert.Equal(1, _store.PlannedAnswers);
        Assert.IsType<Busy>(await _store.AskAsync(new Get(Key.FromText("other"))));
        Assert.Equal(0, _store.PlannedAnswers);

        var mistaken = Assert.Throws<ArgumentException>(() => _store.AnswerNext(new NotFound()));
        Assert.Contains("write the data with Put", mistaken.Message);
    }

    [Fact]
    public async Task Its_actor_takes_requests_with_and_without_a_deadline()
    {
        using var system = ActorSystem.Create("test");
        var region = _store.ActorIn(system);

        Assert.IsType<Done>(await region.Ask<KvReply>(Put("book")));
        Assert.IsType<Found>(await region.Ask<KvReply>(new RegionRequest(new Get(Cart), TimeSpan.FromSeconds(1))));
        Assert.Equal("book", await ReadAsync());
    }

    [Fact]
    public async Task A_watch_waits_for_the_next_change_and_tells_what_was_missed_at_once()
    {
        var others = new KvTestRegion();
        var begun = Assert.IsType<Watched>(await _store.AskAsync(new Watch(KeyRange.Prefix("cart/"))));
        var waiting = _store.AskAsync(new Watch(KeyRange.Prefix("cart/")) { From = begun.Next });

        await _store.AskAsync(new Put(Key.FromText("user/1"), default));
        Assert.False(waiting.IsCompleted);
        await _store.AskAsync(Put("book"));
        var told = Assert.IsType<Watched>(await waiting);
        await _store.AskAsync(new Delete(Cart));
        var missed = _store.AskAsync(new Watch(KeyRange.All) { From = begun.Next });

        Assert.Equal(["Put book"], told.Changes.Select(Text));
        Assert.True(missed.IsCompleted);
        Assert.Equal(["Deleted ", "Put ", "Put book"], Assert.IsType<Watched>(await missed).Changes.Select(Text).Order());
        Assert.Equal(RejectReason.OtherCluster, Assert.IsType<Rejected>(await others.AskAsync(new Watch(KeyRange.All) { From = told.Next })).Reason);

        static string Text(KeyChange change) => $"{change.Kind} {Encoding.UTF8.GetString(change.Value.GetValueOrDefault().Span)}";
    }

    [Fact]
    public async Task A_watch_hears_of_expired_keys_and_ends_at_its_deadline()
    {
        var time = new TimeByHand();
        var store = new KvTestRegion(time);
        await store.AskAsync(Put("book") with { ExpiresAfter = TimeSpan.FromMinutes(10) });
        var begun = Assert.IsType<Watched>(await store.AskAsync(new Watch(KeyRange.All)));
        var first = store.AskAsync(new Watch(KeyRange.All) { From = begun.Next }, TimeSpan.FromMinutes(20));

        time.Passed += TimeSpan.FromMinutes(10);
        var told = Assert.IsType<Watched>(await first);
        var second = store.AskAsync(new Watch(KeyRange.All) { From = told.Next }, TimeSpan.FromMinutes(20));
        time.Passed += TimeSpan.FromMinutes(20);

        Assert.Equal((ChangeKind.Expired, Cart), (Assert.Single(told.Changes).Kind, told.Changes[0].Key));
        Assert.Equal(new Watched([], told.Next), await second);
    }

    [Fact]
    public async Task A_watch_is_told_that_changes_are_missing_when_the_test_says_so()
    {
        _store.AnswerNext(new Compacted());

        var ended = await Assert.ThrowsAsync<WatchException>(async () =>
        {
            await foreach (var _ in _store.WatchAsync(new Watch(KeyRange.All)))
            {
            }
        });

        Assert.Equal((new Compacted(), true), (ended.Reply, ended.From is not null));
    }

    private static Put Put(string value) => new(Cart, Encoding.UTF8.GetBytes(value));

    /// <summary>Without what it tells of the shard.</summary>
    private static KvReply Bare(KvReply reply) => reply with { Mark = null };

    private async Task<string> ReadAsync() => Encoding.UTF8.GetString(Assert.IsType<Found>(await _store.AskAsync(new Get(Cart))).Value.Span);

    private sealed class TimeByHand : TimeProvider
    {
        public TimeSpan Passed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Passed.Ticks;
    }
}
