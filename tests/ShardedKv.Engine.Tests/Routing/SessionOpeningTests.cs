using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using static ShardedKv.Engine.Tests.Routing.RoutingBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>How a region comes to the time that its sessions name: the shard tells it, and no clock of a machine is asked.</summary>
public sealed class SessionOpeningTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private readonly RoutingBench _bench = new();

    public SessionOpeningTests() => _bench.Configure();

    [Fact]
    public void The_first_write_is_refused_with_the_shards_time_and_sent_again_by_it()
    {
        var first = _bench.AcceptOne("a", PutOf("1"), Deadline);
        var unopened = CommandOf(first).Stamp;
        _bench.Reply(first, FromTheFuture(1234));

        var again = Assert.Single(_bench.Effects());

        Assert.Equal(SessionStamp.Unknown, unopened.OpenedAt);
        Assert.Equal(new LogTime(1234), CommandOf(again).Stamp.OpenedAt);
        Assert.NotEqual(unopened.Session, CommandOf(again).Stamp.Session);
        _bench.Reply(again, new Done(new Revision(1)));
        Assert.Equal(new Done(new Revision(1)), Assert.Single(_bench.Effects()).Reply);
    }

    /// <summary>Of the attempts that were refused one may have been sent twice; what answers it late is about no attempt that counts.</summary>
    [Fact]
    public void A_second_refusal_of_what_was_sent_before_changes_nothing()
    {
        var first = _bench.AcceptOne("a", PutOf("1"), Deadline);
        var sentAs = first.Request.Correlation;
        _bench.Reply(first, FromTheFuture(1234));
        Assert.Single(_bench.Effects());

        _bench.Router.Replied(sentAs, FromTheFuture(1235), _bench.Now);

        Assert.Empty(_bench.Effects());
        Assert.Equal(1, _bench.Router.Waiting);
    }

    [Fact]
    public void Later_sessions_name_the_time_that_was_told_and_what_has_passed_since()
    {
        _bench.Reply(_bench.AcceptOne("a", PutOf("1"), Deadline), FromTheFuture(1000));
        Assert.Single(_bench.Effects());
        _bench.Pass(TimeSpan.FromSeconds(3));

        var identified = _bench.AcceptOne("b", PutOf("2") with { Id = RequestId.FromText("b") }, Deadline);

        Assert.Equal(new LogTime(4000), CommandOf(identified).Stamp.OpenedAt);
    }

    /// <summary>The shard's group may have stood still for all that time: a session by the old word could lie in its future.</summary>
    [Fact]
    public void What_a_shard_said_half_a_lifetime_ago_is_asked_for_again()
    {
        _bench.KnowsTime();
        _bench.Pass(TimeSpan.FromMinutes(31));

        var sent = _bench.AcceptOne("a", PutOf("1"), Deadline);

        Assert.Equal(SessionStamp.Unknown, CommandOf(sent).Stamp.OpenedAt);
    }

    /// <summary>An earlier copy may have been taken before the session was over, so this write is not sent again by itself.</summary>
    [Fact]
    public void After_an_expired_session_the_next_write_has_another_by_the_time_that_was_told()
    {
        _bench.KnowsTime();
        var expired = new Rejected(RejectReason.SessionExpired, "over") { ShardTime = new LogTime(9_000_000) };
        _bench.Reply(_bench.AcceptOne("a", PutOf("1"), Deadline), expired);
        Assert.Equal(expired, Assert.Single(_bench.Effects()).Reply);

        var next = _bench.AcceptOne("b", PutOf("2"), Deadline);

        Assert.Equal(new LogTime(9_000_000), CommandOf(next).Stamp.OpenedAt);
        Assert.Equal((1, 0), StampOf(next));
    }

    /// <summary>What no shard can take is not done, whatever becomes of it on its way.</summary>
    [Fact]
    public void A_write_whose_shard_never_said_its_time_ends_as_not_done()
    {
        _bench.AcceptOne("a", PutOf("1"), Deadline);

        _bench.Pass(Deadline);

        Assert.IsType<Unavailable>(_bench.Effects()[^1].Reply);
    }

    /// <summary>Another node has opened it. From then on this one knows, too.</summary>
    [Fact]
    public void A_clients_session_has_the_time_that_the_shard_knows_it_by()
    {
        _bench.KnowsTime();
        var first = _bench.AcceptOne("a", Numbered(1), Deadline);
        var guessed = CommandOf(first).Stamp.OpenedAt;
        _bench.Reply(first, FromTheFuture(1234));
        var again = Assert.Single(_bench.Effects());
        _bench.Reply(again, new Done(new Revision(1)) { ShardTime = _bench.ShardTime });

        var next = _bench.AcceptOne("b", Numbered(2), Deadline);

        Assert.Equal(_bench.ShardTime, guessed);
        Assert.Equal([new LogTime(1234), new LogTime(1234)], [CommandOf(again).Stamp.OpenedAt, CommandOf(next).Stamp.OpenedAt]);
        Assert.Equal((2, 1), StampOf(next));
        Assert.Equal(_bench.ShardTime, CommandOf(_bench.AcceptOne("c", PutOf("3"), Deadline)).Stamp.OpenedAt);
    }

    /// <summary>It lives as long as the cluster says, which its client does not know.</summary>
    [Fact]
    public void A_clients_session_that_is_over_is_opened_again_by_the_time_that_was_told()
    {
        _bench.KnowsTime();
        var first = _bench.AcceptOne("a", Numbered(1), Deadline);
        _bench.Reply(first, new Rejected(RejectReason.SessionExpired, "over") { ShardTime = new LogTime(9_000_000) });

        Assert.Equal(new LogTime(9_000_000), CommandOf(Assert.Single(_bench.Effects())).Stamp.OpenedAt);
    }

    private static Put Numbered(int number) =>
        PutOf("1") with { Id = RequestId.FromText($"{number}"), Number = new WriteNumber(new Guid(1, 2, 3, new byte[8]), number, number - 1) };

    private static Rejected FromTheFuture(long now) => new(RejectReason.SessionInFuture, "from the future") { ShardTime = new LogTime(now) };
}
