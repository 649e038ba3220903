using System.Runtime.CompilerServices;
using Akka.Persistence.Query;

namespace ShardedKv.Persistence;

/// <summary>Tells a projection's handler, or the reader of a query, more about an event.</summary>
public static class KvProjectionEvents
{
    private static readonly ConditionalWeakTable<EventEnvelope, object?> Replays = [];
    private static readonly ConditionalWeakTable<EventEnvelope, object> LaterParts = [];

    /// <summary>Whether the projection had handled this event before its rebuild, so that its effects have happened.
    /// </summary>
    /// <param name="envelope">As the handler has got it.</param>
    public static bool IsReplay(this EventEnvelope envelope) => Replays.TryGetValue(envelope, out _);

    /// <summary>
    /// The position of this event among those that an event adapter has made of one stored event, counted from 0. They
    /// share their <c>PersistenceId</c> and <c>SequenceNr</c>, so it takes all three to recognize a repeat.
    /// </summary>
    /// <param name="envelope">As the handler or the query's reader has got it.</param>
    public static int PartIndex(this EventEnvelope envelope) =>
        LaterParts.TryGetValue(envelope, out var index) ? (int)index : 0;

    internal static void MarkAsReplay(EventEnvelope envelope) => Replays.AddOrUpdate(envelope, null);

    internal static EventEnvelope AsPart(this EventEnvelope envelope, int index)
    {
        if (index > 0)
        {
            LaterParts.Add(envelope, index);
        }

        return envelope;
    }
}

/// <summary>Stands for an event that cannot be deserialized, if <see cref="KvProjection.HandlesUnreadableEvents"/> is
/// set.</summary>
public sealed class KvUnreadableEvent
{
    /// <summary>The ID of the serializer that has written the event.</summary>
    public int SerializerId { get; init; }

    /// <summary>The serializer's name for the event's type. It may be empty.</summary>
    public required string Manifest { get; init; }

    /// <summary>The serialized event.</summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>What the serializer or an event adapter has thrown.</summary>
    public required Exception Cause { get; init; }
}
