using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Regions;

/// <summary>Who waits for a request's answer.</summary>
/// <param name="ArrivedAt">As <see cref="System.Diagnostics.Stopwatch"/> counts.</param>
internal readonly record struct RegionClient(IActorRef Actor, RequestDoor Door, long ArrivedAt)
{
    /// <summary>Set when somebody follows the request.</summary>
    public Activity? Span { get; init; }

    /// <summary>Set when the client waits for a task, and not as an actor.</summary>
    public RegionAsk? Ask { get; init; }

    /// <summary>The bytes of the node's client memory that the region holds for the request.</summary>
    public long Charged { get; init; }

    public AdmissionPlace Place { get; init; }

    /// <summary>Set if the request is kept in order with the others of its sender.</summary>
    public OrderedRequest<RegionClient>? Order { get; init; }

    /// <summary>The request has brought no deadline of its own.</summary>
    public bool IsPatient { get; init; }

    /// <summary>The tag of a <see cref="TaggedRequest"/>; null for any other.</summary>
    public object? Tag { get; init; }

    /// <summary>A task, or the temporary sender of an Ask, has no other request to be kept in order with.</summary>
    public bool SendsOnce => Ask is not null || LocalActors.IsAsk(Actor);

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
