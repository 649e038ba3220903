using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Actors.Regions;

/// <summary>Identifies the actor or task that waits for a request's reply.</summary>
/// <param name="ArrivedAt">The request's arrival, as a timestamp of <see cref="System.Diagnostics.Stopwatch"/>.</param>
internal readonly record struct RegionClient(IActorRef Actor, RequestDoor Source, long ArrivedAt)
{
    /// <summary>The request's trace span; null if the request is not traced.</summary>
    public Activity? Span { get; init; }

    /// <summary>Set if the client waits for a task instead of a message.</summary>
    public RegionAsk? Ask { get; init; }

    /// <summary>The tag of a <see cref="TaggedRequest"/>; null for any other request.</summary>
    public object? Tag { get; init; }

    /// <summary>Whether the client is a task or the temporary sender of an Ask. Such a client has no other request that
    /// this one must stay in order with.</summary>
    public bool SendsOnce => Ask is not null || LocalActors.IsAsk(Actor);

    /// <param name="refusal">The <see cref="NodeGate.Refusal"/> at this moment.</param>
    public ArrivalFacts Facts(string? refusal) =>
        new(refusal, SendsOnce ? null : Actor, IsCharged: Ask?.Source == RequestDoor.Http);

    public void Answer(KvReply reply)
    {
        if (Ask is null)
        {
            Actor.Tell(TaggedReply.Wrap(Tag, reply));
        }
        else
        {
            Ask.Answer(reply);
        }
    }
}
