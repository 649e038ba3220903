using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Tests.Regions;

public sealed class NodeGateTests
{
    private readonly NodeGate _gate = new(new SharedFence(new ApplicationFence("shop", ClosesWhenQuarantined: true)));

    [Fact]
    public void A_node_that_refuses_requests_still_admits_operators()
    {
        Assert.Null(_gate.RefusalOf(CallKind.Request));

        _gate.Closed = "this node is stopping";

        Assert.Equal("this node is stopping", _gate.RefusalOf(CallKind.Request));
        Assert.Null(_gate.RefusalOf(CallKind.Operator));
        Assert.Null(_gate.RefusalOf(CallKind.Export));
    }

    [Fact]
    public async Task Calls_beyond_the_limit_are_refused_until_the_waiting_ones_are_answered()
    {
        using var system = ActorSystem.Create("gate");
        var node = system.ActorOf(Props.Create(() => new SlowNode()));
        var waiting = Enumerable.Range(0, NodeGate.CallsMax).Select(_ => Call(CallKind.Operator)).ToList();

        await Assert.ThrowsAsync<CallRefusedException>(() => Call(CallKind.Export));
        Assert.Null(_gate.RefusalOf(CallKind.Request));
        node.Tell(true);
        await Task.WhenAll(waiting);

        Assert.Null(_gate.RefusalOf(CallKind.Export));

        Task<string> Call(CallKind kind) => _gate.AskAsync<string>(kind, node, "query", TestCluster.Patience);
    }

    private sealed class SlowNode : ReceiveActor
    {
        public SlowNode()
        {
            List<IActorRef> callers = [];
            Receive<string>(_ => callers.Add(Sender));
            Receive<bool>(_ => callers.ForEach(caller => caller.Tell("answer")));
        }
    }
}
