using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.Tests.Http;

/// <summary>What a node writes by the error table, a client reads back by it.</summary>
public sealed class ProblemTableTests
{
    private static readonly Put Write = new(Key.FromText("k"), "v"u8.ToArray());

    [Fact]
    public void Every_rejection_comes_back_with_its_reason()
    {
        // These are about the node's own session, under which an earlier attempt may have been applied.
        RejectReason[] open = [RejectReason.SessionExpired, RejectReason.SessionWindow, RejectReason.SessionInFuture];

        Assert.All(open, reason => Assert.IsType<OutcomeUnknown>(RoundTrip(new Rejected(reason, "why"))));
        Assert.All(
            Enum.GetValues<RejectReason>().Except(open),
            reason => Assert.Equal(reason, Assert.IsType<Rejected>(RoundTrip(new Rejected(reason, "why"))).Reason));
    }

    [Fact]
    public void Every_other_failure_comes_back_as_it_was()
    {
        KvReply[] replies =
        [
            new NotFound(), new Compacted(), new TooStale(null), new Busy(TimeSpan.FromSeconds(3)),
            new Unavailable("why"), new ReadOnly("why"), new OutcomeUnknown("why"), new ConditionFailed(null),
            new ConditionFailed(new PresentValue(new Revision(4), null)),
            new ConditionFailed(new PresentValue(new Revision(4), new byte[] { 0xff })),
            new TransactionRefused(Key.Of(new byte[] { 0xff }), new Rejected(RejectReason.NotANumber, "why")),
        ];

        Assert.Equal(replies, replies.Select(RoundTrip));
    }

    [Fact]
    public void A_partly_deleted_range_comes_back_with_its_count()
    {
        var sent = new RangePartlyDeleted(7, new Rejected(RejectReason.LockLost, "why"));

        var read = Assert.IsType<RangePartlyDeleted>(RoundTrip(sent));

        Assert.Equal((7, RejectReason.LockLost), (read.Count, read.Why.Reason));
    }

    [Fact]
    public void Every_problem_is_listed_by_a_route_unless_any_request_can_get_it()
    {
        var listed = Routes.All.SelectMany(route => route.Responses()).SelectMany(response => response.Problems);

        Assert.Equal(
            [
                "forbidden", "method-not-allowed", "not-a-node", "other-site", "rate-limited", "unauthenticated",
                "unknown-host",
            ],
            ProblemTypes.All.Except(listed).Select(type => type.Name).Order());
    }

    private static KvReply RoundTrip(KvReply reply)
    {
        var sent = ReplyProblems.Of(reply);
        return (ReceivedProblem.Read(sent.Status, sent.Body)! with { RetryAfter = sent.RetryAfter }).ReplyTo(Write);
    }
}
