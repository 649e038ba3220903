using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Actors.Regions;

/// <summary>Who waits for a request's answer.</summary>
/// <param name="ArrivedAt">As <see cref="System.Diagnostics.Stopwatch"/> counts.</param>
internal readonly record struct RegionClient(IActorRef Actor, RequestDoor Door, long ArrivedAt)
{
    /// <summary>Set when somebody follows the request.</summary>
    public Activity? Span { get; init; }

    /// <summary>Set when the client waits for a task, and not as an actor.</summary>
    public RegionAsk? Ask { get; init; }

    /// <summary>The tag of a <see cref="TaggedRequest"/>; null for any other.</summary>
    public object? Tag { get; init; }

    /// <summary>A task, or the temporary sender of an Ask, has no other request to be kept in order with.</summary>
    public bool SendsOnce => Ask is not null || LocalActors.IsAsk(Actor);

    /// <param name="refusal">The <see cref="NodeGate.Refusal"/> at this moment.</param>
    public ArrivalFacts Facts(string? refusal) =>
        new(refusal, SendsOnce ? null : Actor, IsCharged: Ask?.Door == RequestDoor.Http);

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
