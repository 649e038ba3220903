using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Tests.Regions;

public sealed class NodeGateTests
{
    private readonly NodeGate _gate = new(new SharedFence(new ApplicationFence("shop", ClosesWhenQuarantined: true)));

    [Fact]
    public async Task A_node_that_refuses_requests_still_admits_operators()
    {
        using var system = ActorSystem.Create("gate");
        var node = system.ActorOf(Props.Create(() => new SlowNode()));
        Assert.Null(_gate.Refusal);

        _gate.ClosedReason = "this node is stopping";
        var call = Call(node);
        node.Tell(true);

        Assert.Equal("this node is stopping", _gate.Refusal);
        Assert.Equal("answer", await call);
    }

    [Fact]
    public async Task Calls_beyond_the_limit_are_refused_until_the_waiting_ones_are_answered()
    {
        using var system = ActorSystem.Create("gate");
        var node = system.ActorOf(Props.Create(() => new SlowNode()));
        var waiting = Enumerable.Range(0, NodeGate.CallsMax).Select(_ => Call(node)).ToList();

        await Assert.ThrowsAsync<CallRefusedException>(() => Call(node));
        Assert.Null(_gate.Refusal);
        node.Tell(true);
        await Task.WhenAll(waiting);

        var later = Call(node);
        node.Tell(true);
        Assert.Equal("answer", await later);
    }

    private Task<string> Call(IActorRef node) => _gate.AskAsync<string>(node, "query", TestCluster.Patience);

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
