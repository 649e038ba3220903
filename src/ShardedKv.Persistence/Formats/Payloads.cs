using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using Google.Protobuf;

namespace ShardedKv.Persistence.Formats;

/// <summary>Turns events and snapshots into bytes and back, with the actor system's serializers.</summary>
/// <param name="defaultSerializer">The name of the serializer for types without a binding; null for Akka's own.</param>
internal sealed class Payloads(ExtendedActorSystem system, string? defaultSerializer)
{
    public const int TagsMax = 128;

    /// <summary>Actor references are written with their full addresses.</summary>
    public (PayloadType Type, byte[] Bytes) Serialize(object payload)
    {
        var serializer = system.Serialization.FindSerializerForType(payload.GetType(), defaultSerializer);
        var bytes = Serialization.WithTransport(
            system, (serializer, payload), static work => work.serializer.ToBinary(work.payload));
        var manifest = Serialization.ManifestFor(serializer, payload) ?? "";
        return (new PayloadType { SerializerId = serializer.Identifier, Manifest = manifest }, bytes);
    }

    public object Deserialize(PayloadType type, byte[] bytes) =>
        system.Serialization.Deserialize(bytes, type.SerializerId, type.Manifest);

    /// <exception cref="ArgumentException">The event has too many tags, or an invalid one.</exception>
    public NumberedEvent ToStored(IPersistentRepresentation persistent)
    {
        var tagged = persistent.Payload as Tagged?;
        var (type, bytes) = Serialize(tagged?.Payload ?? persistent.Payload);
        var stored = new StoredEvent
        {
            Timestamp = persistent.Timestamp > 0 ? persistent.Timestamp : DateTime.UtcNow.Ticks,
            Writer = persistent.WriterGuid ?? "",
            AdapterManifest = persistent.Manifest ?? "",
            Type = type,
            Payload = UnsafeByteOperations.UnsafeWrap(bytes),
        };
        if (tagged?.Tags is { Count: > 0 } tags)
        {
            if (tags.Count > TagsMax)
            {
                throw new ArgumentException($"An event may have {TagsMax} tags, but this one has {tags.Count}.");
            }

            foreach (var tag in tags.Order(StringComparer.Ordinal))
            {
                _ = JournalKeys.BytesOf(tag, IndexKeys.TagBytesMax, "tag");
                stored.Tags.Add(tag);
            }
        }

        return new NumberedEvent(persistent.SequenceNr, stored);
    }

    public Persistent FromStored(string persistenceId, NumberedEvent numbered) => new(
        Deserialize(numbered.Event.Type, ArrayOf(numbered.Event.Payload)),
        numbered.SequenceNr,
        persistenceId,
        numbered.Event.AdapterManifest,
        isDeleted: false,
        ActorRefs.NoSender,
        numbered.Event.Writer,
        numbered.Event.Timestamp);

    /// <summary>A parsed field has an array of its own, which needs no copy.</summary>
    private static byte[] ArrayOf(ByteString bytes) =>
        MemoryMarshal.TryGetArray(bytes.Memory, out var part) && part.Array?.Length == bytes.Length
            ? part.Array
            : bytes.ToByteArray();
}

internal readonly record struct NumberedEvent(long SequenceNr, StoredEvent Event);
