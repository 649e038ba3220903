using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Typed;

namespace ShardedKv.Actors.Traces;

/// <summary>Tells an entity's recovery which trace's message has made its shard start it.</summary>
/// <remarks>An entity that is not persistent never takes its note. So the notes have a fixed number of places, and a
/// later one can replace an earlier one, whose recovery then has no span.</remarks>
internal static class EntityStarts
{
    private const int NotesMax = 4096;

    private static readonly Note?[] Notes = new Note?[NotesMax];

    /// <summary>Call it from the shard, while that creates the entity.</summary>
    public static void Starting(string entityId)
    {
        if (CallSpans.Source.HasListeners() && TracedSender.TraceOf(TracedSender.OfCurrentMessage()) is { } trace
            && TracedSender.CurrentActor() is { } shard)
        {
            var note = new Note(shard.Path / Uri.EscapeDataString(entityId), trace);
            Notes[PlaceOf(note.Entity)] = note;
        }
    }

    /// <returns>As W3C's traceparent; null if no traced message has started this actor.</returns>
    public static string? Take(IActorRef actor)
    {
        if (!CallSpans.Source.HasListeners())
        {
            return null;
        }

        ref var place = ref Notes[PlaceOf(actor.Path)];
        return place is { } note && note.Entity == actor.Path
            && Interlocked.CompareExchange(ref place, null, note) == note ? note.Trace : null;
    }

    private static int PlaceOf(ActorPath entity) => entity.Name.GetHashCode(StringComparison.Ordinal) & (NotesMax - 1);

    private sealed record Note(ActorPath Entity, string Trace);
}
