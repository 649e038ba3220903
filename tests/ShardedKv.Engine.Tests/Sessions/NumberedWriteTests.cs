using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using static ShardedKv.Engine.Tests.Groups.GroupUnderTest;

namespace ShardedKv.Engine.Tests.Sessions;

/// <summary>Writes of a client that numbers them, so that their answers are forgotten once it has them.</summary>
public sealed class NumberedWriteTests
{
    private static readonly Guid Client = new(7, 7, 7, new byte[8]);
    private static readonly Append A = new(Key.FromText("k"), "a"u8.ToArray());

    [Fact]
    public void However_many_there_are_a_shard_keeps_what_is_not_answered()
    {
        var group = Serving(new StoreLimits { SessionsMax = 1 }, shards: 1);

        for (var number = 1; number <= 100; number++)
        {
            Assert.Equal(new Done(new Revision(number)), group.Apply(Numbered(number, A, done: number - 1)));
        }

        var row = Assert.Single(group.Store.Dump().Split('\n'), line => line.StartsWith("010000000000000000000000000000000101", StringComparison.Ordinal));
        Assert.True(row.Length < 300, row);
    }

    /// <summary>By its number, as the client sends it, and by its id alone, as a user does later.</summary>
    [Fact]
    public void Until_then_it_is_done_once_and_answered_the_same_from_any_door()
    {
        var group = Serving(shards: 1);
        var first = group.Apply(Numbered(1, A));
        group.Apply(Numbered(2, A));

        for (var again = 0; again < 2; again++)
        {
            Assert.Equal(first, group.Apply(Numbered(1, A)));
            Assert.Equal(first, group.Apply(Numbered(1, A, openedAt: 5_000)));
            Assert.Equal(first, group.Apply(Plain(1, A)));
            Assert.Equal(RejectReason.RequestIdReused, ReasonOf(group.Apply(Numbered(1, new Append(A.Key, "b"u8.ToArray())))));
            group.Reopen();
        }

        Assert.Equal("aa@v2", group.Text("k"));
    }

    /// <summary>A cluster's nodes do not learn at one moment that they may use the numbers.</summary>
    [Fact]
    public void One_that_was_done_under_its_id_alone_is_known_when_it_comes_with_a_number()
    {
        var group = Serving(shards: 1);

        Assert.Equal(new Done(new Revision(1)), group.Apply(Plain(1, A)));
        Assert.Equal(new Done(new Revision(1)), group.Apply(Numbered(1, A)));
    }

    [Fact]
    public void A_copy_that_was_held_up_until_its_answer_is_forgotten_does_nothing()
    {
        var group = Serving(shards: 1);
        group.Apply(Numbered(1, A));
        group.Apply(Numbered(2, A, done: 1));

        Assert.Equal(RejectReason.SessionWindow, ReasonOf(group.Apply(Numbered(1, A))));
        group.Reopen();
        Assert.Equal(RejectReason.SessionWindow, ReasonOf(group.Apply(Numbered(1, A))));
        Assert.Equal("aa@v2", group.Text("k"));
    }

    [Fact]
    public void An_answer_that_the_client_lacks_outlasts_those_before_it()
    {
        var group = Serving(shards: 1);
        group.Apply(Numbered(1, A));
        var second = group.Apply(Numbered(2, A));

        group.Apply(Numbered(3, A, done: 1));

        Assert.Equal(second, group.Apply(Numbered(2, A, done: 1)));
        Assert.Equal("aaa@v3", group.Text("k"));
    }

    /// <summary>Two sessions of one client would not know of each other's writes. So a node that names another time is told the right one.</summary>
    [Fact]
    public void A_shard_has_one_session_of_a_client_whichever_node_it_comes_from()
    {
        var group = Serving(shards: 1);
        group.Apply(Numbered(1, A));

        foreach (var other in new[] { new LogTime(Start.UnixMilliseconds + 3), SessionStamp.Unknown })
        {
            var refused = group.Apply(Numbered(2, A, openedAt: other.UnixMilliseconds - Start.UnixMilliseconds));

            Assert.Equal(RejectReason.SessionInFuture, ReasonOf(refused));
            Assert.Equal(Start, refused.ShardTime);
        }

        Assert.Equal(new Done(new Revision(2)), group.Apply(Numbered(2, A)));
    }

    [Fact]
    public void Once_its_time_is_over_the_client_begins_another()
    {
        var group = Serving(shards: 1);
        group.Apply(Numbered(1, A));
        group.Now = new LogTime(Start.UnixMilliseconds + 3_600_001);

        Assert.Equal(RejectReason.SessionExpired, ReasonOf(group.Apply(Numbered(2, A, done: 1))));
        Assert.Equal(new Done(new Revision(2)), group.Apply(Numbered(2, A, done: 1, openedAt: 3_600_001)));
        Assert.Equal(new Done(new Revision(2)), group.Apply(Numbered(2, A, done: 1, openedAt: 3_600_001)));
    }

    /// <summary>Their first answer is of value to who has lost it; there is never a write that has to wait for it.</summary>
    [Fact]
    public void Where_there_is_no_room_for_its_answer_a_write_is_done_and_who_asks_again_is_told_so()
    {
        var group = Serving(shards: 1);
        var large = new string('v', 1 << 20);
        group.Apply(Put(1, "k", large));
        var hash = new PutHash(Key.FromText("k"), "a"u8.ToArray());
        Assert.Equal(large.Length, Assert.IsType<Replaced>(group.Apply(Numbered(1, hash))).Previous.Length);

        var second = group.Apply(Numbered(2, hash));

        Assert.IsType<Replaced>(second);
        Assert.Equal(RejectReason.SessionWindow, ReasonOf(group.Apply(Numbered(2, hash))));
        Assert.IsType<Replaced>(group.Apply(Numbered(3, hash, done: 1)));
        Assert.IsType<Replaced>(group.Apply(Numbered(3, hash, done: 1)));
    }

    /// <summary>Parts of one request, whose keys are of one shard.</summary>
    [Fact]
    public void Writes_of_several_keys_may_have_one_number()
    {
        var group = Serving(shards: 1);
        var other = new Append(Key.FromText("l"), "b"u8.ToArray());

        Assert.Equal(new Done(new Revision(1)), group.Apply(Numbered(1, A)));
        Assert.Equal(new Done(new Revision(2)), group.Apply(Numbered(1, other)));
        Assert.Equal(new Done(new Revision(1)), group.Apply(Numbered(1, A)));
        Assert.Equal(new Done(new Revision(2)), group.Apply(Numbered(1, other)));
    }

    private static RejectReason ReasonOf(KvReply reply) => Assert.IsType<Rejected>(reply).Reason;

    private static RequestId IdOf(int number) => new(new Guid(number, 0, 0, new byte[8]));

    /// <param name="openedAt">Milliseconds after <see cref="Start"/>.</param>
    private static Command Numbered(int number, KvWrite write, int done = 0, long openedAt = 0) =>
        new(SessionStamp.Of(IdOf(number), new WriteNumber(Client, number, done), write, new LogTime(Start.UnixMilliseconds + openedAt)), write);

    private static Command Plain(int number, KvWrite write) => new(SessionStamp.Of(IdOf(number), null, write, Start), write);
}
