using Akka.MultiNode.TestAdapter;
using Akka.Remote.TestKit;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

namespace ShardedKv.MultiNode.Tests.StandIn;

/// <summary>Two nodes without a setting.</summary>
public sealed class TwoNodes : MultiNodeConfig
{
    public TwoNodes() => (First, Second) = (Role("first"), Role("second"));

    public RoleName First { get; }

    public RoleName Second { get; }
}

public class RefusedOrdersSpec : MultiNodeSpec
{
    private readonly TwoNodes _nodes;

    public RefusedOrdersSpec()
        : this(new TwoNodes())
    {
    }

    protected RefusedOrdersSpec(TwoNodes config)
        : base(config, typeof(RefusedOrdersSpec)) => _nodes = config;

    protected override int InitialParticipantsValueFactory => Roles.Count;

    [MultiNodeFact]
    public async Task What_cannot_be_done_is_refused_with_the_reason()
    {
        await RunOnAsync(
            async () =>
            {
                var refusal = await Record.ExceptionAsync(() => TestConductor.Blackhole(_nodes.Second, _nodes.First, Direction.Both));
                Assert.Matches("TestTransport = true", refusal.Message);

                var unanswered = TestConductor.PassThrough(_nodes.Second, _nodes.First, Direction.Both);
                var overlap = await Record.ExceptionAsync(() => TestConductor.Shutdown(_nodes.Second));
                Assert.Matches("await each order", overlap.Message);
                await Assert.ThrowsAnyAsync<Exception>(() => unanswered);
            },
            _nodes.First);
        await RunOnAsync(
            async () =>
            {
                var refusal = await Record.ExceptionAsync(() => TestConductor.Exit(_nodes.First, 0));
                Assert.Equal("Only the first node conducts", refusal.Message);
            },
            _nodes.Second);
        EnterBarrier("refused");
    }
}
