using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Tests.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Admission;

/// <summary>Hosts a router for four groups as a region does. Nothing answers unless a test does.</summary>
internal sealed class OutageBench
{
    private readonly RoutingBench _bench;

    public OutageBench(RouterOptions options)
    {
        _bench = new(options);
        _bench.Configure(shards: 4, groups: 4);
    }

    public RequestAdmission<string> Gate => _bench.Router.Admission;

    /// <summary>The attempts so far. Those of the router's own requests have no client.</summary>
    public List<(string? Client, int Group, RoutingEffect<string> Effect)> Sent { get; } = [];

    public Dictionary<string, KvReply> Answers { get; } = [];

    /// <summary>Returns a key with a hash tag, in the given group.</summary>
    public Key KeyIn(int group) => Enumerable.Range(0, 1_000).Select(tag => Key.FromText($"{{{tag}}}"))
        .First(key => _bench.Router.Routes.ShardOf(new Get(key)).Group == new GroupId(group));

    public bool HasSent(string client) => Sent.Exists(attempt => attempt.Client == client);

    public void Offer(string client, KvRequest request, ArrivalFacts facts = default)
    {
        if (Gate.Accept(client, request, TimeSpan.FromMinutes(1), facts, _bench.Now) is { } refusal)
        {
            Answers.Add(client, refusal);
        }

        CarryOut();
    }

    /// <summary>Answers the newest attempt of a client.</summary>
    public void Reply(string? client, KvReply reply)
    {
        _bench.Reply(Sent.FindLast(attempt => attempt.Client == client).Effect, reply);
        CarryOut();
    }

    /// <summary>Lets the time pass after which a group that was asked is silent.</summary>
    public void PassAttempt()
    {
        _bench.Pass(new RouterOptions().AttemptTimeout);
        Gate.Tick(_bench.Now);
        CarryOut();
    }

    private void CarryOut()
    {
        for (var goesOn = true; goesOn;)
        {
            foreach (var effect in _bench.Effects())
            {
                if (effect.Reply is { } reply)
                {
                    Gate.Answered(effect.Request.Hold, reply, _bench.Now);
                    Answers.Add(effect.Request.Client, reply);
                }
                else
                {
                    Sent.Add((effect.Request.Client, effect.Request.Group.Value, effect));
                }
            }

            goesOn = Gate.ContinueNext(_bench.Now, out var answer);
            if (answer is { } unsent)
            {
                Answers.Add(unsent.Client, unsent.Reply);
            }
        }
    }
}
