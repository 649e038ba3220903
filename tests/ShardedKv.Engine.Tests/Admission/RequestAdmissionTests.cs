using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Tests.Routing;

namespace ShardedKv.Engine.Tests.Admission;

/// <summary>The order of the reasons for which a region delays or refuses a request. A lane takes one request.
/// </summary>
public sealed class RequestAdmissionTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);
    private static readonly Put Write = RoutingBench.PutOf("v");
    private static readonly Transaction Invalid = new([], [], []);

    private readonly CountedMemory _memory = new();
    private readonly RoutingBench _bench;

    public RequestAdmissionTests()
    {
        var lanes = new LaneLimits { RequestsMax = 1, RewritesMin = 1 };
        _bench = new(new RouterOptions { RequestsMax = 3, Memory = _memory, Lanes = lanes });
        _bench.Configure();
    }

    private RequestAdmission<string> Gate => _bench.Router.Admission;

    [Fact]
    public void A_closed_node_says_so_before_it_looks_at_the_request()
    {
        Assert.Equal(new Unavailable("stopping"), Offer(Invalid, new() { Refusal = "stopping" }));
        Assert.Equal(0, _memory.Held);
    }

    [Fact]
    public void A_full_node_refuses_a_put_rejects_an_invalid_request_and_takes_a_renewal()
    {
        Gate.InOtherPartitions = 3;

        Assert.IsType<Busy>(Offer(Write));
        Assert.IsType<Rejected>(Offer(Invalid));
        Assert.Null(Offer(new RenewLock(Write.Key, LockHolder.FromText("h"), Deadline)));
    }

    [Fact]
    public void Without_memory_a_put_is_refused_unless_it_was_charged_before()
    {
        _memory.IsFull = true;

        Assert.IsType<Busy>(Offer(Write));
        Assert.Null(Offer(Write, new() { IsCharged = true }));
        Assert.Equal(0, _memory.Held);
    }

    [Fact]
    public void Closing_answers_the_requests_that_wait_and_releases_what_they_hold()
    {
        Offer(Write);
        var heldByFirst = _memory.Held;
        Offer(Write);
        Offer(Write, new() { Sender = this });

        var answers = Gate.Close("stopping", _bench.Now);

        Assert.Equal([new Unavailable("stopping"), new Unavailable("stopping")], answers.Select(one => one.Reply));
        Assert.Equal((0, 1, heldByFirst), (Gate.Waiting, Gate.Admitted, _memory.Held));
        Gate.ReleaseAll();
        Assert.Equal(0, _memory.Held);
    }

    [Fact]
    public void Closing_answers_a_request_between_two_of_its_steps()
    {
        _bench.KnowsTime();
        Offer(new AcquireLock(Write.Key, LockHolder.FromText("h"), Deadline) { Waits = true });
        _bench.Reply(Assert.Single(_bench.Effects()), new LockTaken(new LockToken(Write.Key, 1), 1, Deadline));
        Assert.Null(Assert.Single(_bench.Effects()).Reply);

        _bench.Router.Close("stopping");

        Assert.IsType<OutcomeUnknown>(Assert.Single(_bench.Effects()).Reply);
    }

    [Theory]
    [InlineData(500, "old"), InlineData(501, "new")]
    public void Released_memory_goes_to_the_oldest_waiter_until_that_one_is_overdue(long now, string expected)
    {
        var shares = new MemoryShares(1_000);
        List<string> granted = [];
        shares.Take(MemoryUse.Small, 700);
        shares.Wait(new(MemoryUse.Small, 700, new(0), () => granted.Add("old")));
        shares.Wait(new(MemoryUse.Small, 700, new(1), () => granted.Add("new")));

        shares.Release(MemoryUse.Small, 700, new(now));

        Assert.Equal([expected], granted);
    }

    private KvReply? Offer(KvRequest request, ArrivalFacts facts = default) =>
        Gate.Accept("client", request, Deadline, facts, _bench.Now);

    private sealed class CountedMemory : IClientMemory
    {
        public bool IsFull { get; set; }

        public bool IsCrowded => IsFull;

        public long Held { get; private set; }

        public bool TryTake(MemoryUse use, long bytes)
        {
            Held += IsFull ? 0 : bytes;
            return !IsFull;
        }

        public void Take(MemoryUse use, long bytes) => Held += bytes;

        public void Release(MemoryUse use, long bytes) => Held -= bytes;
    }
}
