using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Storage.Logs;
using AkkaSerialization = Akka.Serialization.Serialization;

namespace ShardedKv.Actors.Journals;

/// <summary>
/// Converts between Akka.Persistence's events and those of the segmented log. A stored event is an
/// <see cref="EventHead"/> followed by the serialized payload.
/// </summary>
/// <param name="defaultSerializer">The serializer for types without a binding, or null for Akka's default.</param>
internal sealed class EventSerializer(ExtendedActorSystem system, string? defaultSerializer)
{
    private readonly AkkaSerialization _serialization = system.Serialization;

    /// <summary>
    /// Serializes the messages, and returns the writes that are valid. <c>Rejections</c> is null if all are. Otherwise
    /// it has one element per message, which is the reason for rejecting it or null.
    /// </summary>
    public (IReadOnlyList<LogWrite> Writes, IImmutableList<Exception?>? Rejections) ToWrites(
        IEnumerable<AtomicWrite> messages, Func<LogWrite, Exception?> refusal) =>
        AkkaSerialization.WithTransport(
            system, (this, messages, refusal), static s => s.Item1.SerializeAll(s.messages, s.refusal));

    public IPersistentRepresentation ToEvent(string persistenceId, long sequenceNr, ReadOnlySpan<byte> bytes)
    {
        var head = EventHead.Read(bytes, out var length);
        return new Persistent(
            _serialization.Deserialize(bytes[length..].ToArray(), head.SerializerId, head.SerializerManifest),
            sequenceNr,
            persistenceId,
            head.Manifest,
            isDeleted: false,
            ActorRefs.NoSender,
            head.Writer,
            head.Timestamp);
    }

    private (IReadOnlyList<LogWrite> Writes, IImmutableList<Exception?>? Rejections) SerializeAll(
        IEnumerable<AtomicWrite> messages, Func<LogWrite, Exception?> refusal)
    {
        var writes = new List<LogWrite>();
        var rejections = new List<Exception?>();
        foreach (var message in messages)
        {
            Exception? rejection;
            try
            {
                var write = ToWrite(message);
                rejection = refusal(write);
                if (rejection is null)
                {
                    writes.Add(write);
                }
            }
            catch (Exception failure)
            {
                // A serializer's exception rejects only this write, not the others.
                rejection = failure;
            }

            rejections.Add(rejection);
        }

        return (writes, writes.Count == rejections.Count ? null : rejections.ToImmutableList());
    }

    private LogWrite ToWrite(AtomicWrite message)
    {
        var events = (IImmutableList<IPersistentRepresentation>)message.Payload;
        var stored = new LogEvent[events.Count];
        for (var i = 0; i < stored.Length; i++)
        {
            stored[i] = ToStored(events[i]);
        }

        return new LogWrite(message.PersistenceId, stored);
    }

    private LogEvent ToStored(IPersistentRepresentation persistent)
    {
        var payload = persistent.Payload is Tagged tagged ? tagged.Payload : persistent.Payload!;
        var serializer = _serialization.FindSerializerForType(payload.GetType(), defaultSerializer);
        var head = new EventHead(
            serializer.Identifier,
            AkkaSerialization.ManifestFor(serializer, payload),
            persistent.Manifest,
            persistent.WriterGuid,
            persistent.Timestamp > 0 ? persistent.Timestamp : DateTime.UtcNow.Ticks);
        return new LogEvent(persistent.SequenceNr, head.Write(), serializer.ToBinary(payload));
    }
}
