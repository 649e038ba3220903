using System.Runtime.CompilerServices;
using Akka.Persistence.Query;

namespace ShardedKv.Persistence;

/// <summary>Tells a projection's handler more about its event.</summary>
public static class KvProjectionEvents
{
    private static readonly ConditionalWeakTable<EventEnvelope, object?> Replays = [];

    /// <summary>Whether the projection had handled this event before its rebuild, so that its effects have happened.
    /// </summary>
    /// <param name="envelope">As the handler has got it.</param>
    public static bool IsReplay(this EventEnvelope envelope) => Replays.TryGetValue(envelope, out _);

    internal static void MarkAsReplay(EventEnvelope envelope) => Replays.AddOrUpdate(envelope, null);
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
