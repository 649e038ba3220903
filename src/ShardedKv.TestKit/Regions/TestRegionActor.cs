using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.TestKit.Regions;

/// <summary>Takes what the real region takes from the application's actors, and keeps the same order.</summary>
internal sealed class TestRegionActor : ReceiveActor
{
    /// <summary>A request waits only a moment for its turn here, so the order needs no clock.</summary>
    private static readonly TimeSpan NoDeadline = TimeSpan.FromDays(1);

    private readonly KvTestRegion _region;
    private readonly SenderOrder<Caller> _order = new();

    public TestRegionActor(KvTestRegion region)
    {
        _region = region;
        Receive<KvRequest>(request => Accept(request, new Caller(Sender, null, null)));
        Receive<RegionRequest>(timed => Accept(timed.Request, new Caller(Sender, timed.Deadline, null)));
        Receive<TaggedRequest>(tagged => Accept(tagged.Request, new Caller(Sender, tagged.Deadline, tagged.Tag)));
        Receive<Answered>(answered =>
        {
            Deliver(answered);
            TakeTurns();
        });
    }

    private void Accept(KvRequest request, Caller caller)
    {
        if (SenderOrder<Caller>.AppliesTo(request) && RequestRules.Refusal(request, limits: null) is null)
        {
            _order.Add(caller.Actor, caller, request, NoDeadline, default);
            TakeTurns();
        }
        else
        {
            Start(request, caller, null);
        }
    }

    private void TakeTurns()
    {
        while (_order.TryNextReady(out var turn))
        {
            Start(turn.Request, turn.Client, turn);
        }
    }

    private void Start(KvRequest request, Caller caller, OrderedRequest<Caller>? turn)
    {
        var answer = turn?.Reply is { } shared ? Task.FromResult(shared) : _region.Answer(request, caller.Deadline);
        if (answer.IsCompleted)
        {
            Deliver(new Answered(caller, turn, answer.Result));
        }
        else
        {
            answer.PipeTo(
                Self,
                success: reply => new Answered(caller, turn, reply),
                failure: failure => new Answered(caller, turn, new Unavailable(failure.GetBaseException().Message)));
        }
    }

    private void Deliver(Answered answered)
    {
        answered.Caller.Actor.Tell(TaggedReply.Wrap(answered.Caller.Tag, answered.Reply));
        if (answered.Turn is { } turn)
        {
            _order.Answered(turn, answered.Reply, default);
        }
    }

    private sealed record Caller(IActorRef Actor, TimeSpan? Deadline, object? Tag);

    private sealed record Answered(Caller Caller, OrderedRequest<Caller>? Turn, KvReply Reply)
        : INoSerializationVerificationNeeded;
}
