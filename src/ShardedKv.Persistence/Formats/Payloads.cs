using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using Google.Protobuf;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Core.Values;

namespace ShardedKv.Persistence.Formats;

/// <summary>Turns events, snapshots and reminders' messages into bytes and back, and refuses those that would not come
/// back.</summary>
/// <param name="defaultSerializer">The name of the serializer for types without a binding; null for Akka's own.</param>
internal sealed class Payloads(ExtendedActorSystem system, string? defaultSerializer)
{
    public const int TagsMax = 128;

    public const int AkkaJsonId = 1;

    private readonly NamedTypes _named = NamedTypes.Of(system);
    private volatile bool _usesNames;
    private volatile bool _storesTraces;

    /// <summary>To be awaited before each write. It learns whether the cluster's level allows stable names and
    /// traces yet.</summary>
    public async ValueTask LearnLevelAsync(IKvStore store, CancellationToken cancellation)
    {
        if (!_storesTraces && CallSpans.Current is not null)
        {
            _storesTraces =
                await IStoreInternals.Of(store).GetLevelAsync(cancellation).ConfigureAwait(false) >= FeatureLevels.Traces;
        }

        if (_usesNames || _named.Names.Count == 0)
        {
            return;
        }

        // A guess could store the name of a class that the application believes it may change.
        var retries = new RetryLoop(RetryPolicy.Default, KvStore.Of(store).Timeout);
        int? level;
        while ((level = await IStoreInternals.Of(store).GetLevelAsync(cancellation).ConfigureAwait(false)) is null)
        {
            var pause = retries.NextPause() ?? throw KvFailures.Of(
                "The write", new Unavailable("the cluster has not told its feature level"));
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }

        _usesNames |= level >= FeatureLevels.EventNames;
    }

    /// <summary>A trace as a row has it. It is empty if there is none, or if the cluster cannot store it yet.</summary>
    public string Stored(string? trace) => _storesTraces ? trace ?? "" : "";

    /// <summary>Actor references are written with their full addresses.</summary>
    /// <exception cref="NotSupportedException">The payload would not come back, or cannot be written.</exception>
    public (PayloadType Type, byte[] Bytes) Serialize(object payload)
    {
        var type = payload.GetType();
        try
        {
            return _usesNames && _named.Names.TryGetValue(type, out var name)
                ? (new PayloadType { SerializerId = NamedTypes.SerializerId, Manifest = name }, _named.Write(payload))
                : SerializeWithAkka(payload);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new NotSupportedException(
                $"The {TypeState.NameOf(type)} cannot be stored. {failure.Message}", failure);
        }
    }

    public object Deserialize(PayloadType type, byte[] bytes) => type.SerializerId switch
    {
        NamedTypes.SerializerId => _named.Read(type.Manifest, bytes),
        AkkaJsonId => system.Serialization.Deserialize(_named.WithPresentClasses(bytes), AkkaJsonId, type.Manifest),
        _ => system.Serialization.Deserialize(bytes, type.SerializerId, type.Manifest),
    };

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
            Trace = Stored(TracedSender.TraceOf(persistent.Sender)),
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

    private (PayloadType Type, byte[] Bytes) SerializeWithAkka(object payload)
    {
        var serializer = system.Serialization.FindSerializerForType(payload.GetType(), defaultSerializer);
        var bytes = Serialization.WithTransport(
            system, (serializer, payload), static work => work.serializer.ToBinary(work.payload));
        var manifest = Serialization.ManifestFor(serializer, payload) ?? "";
        var type = new PayloadType { SerializerId = serializer.Identifier, Manifest = manifest };
        if (serializer is not ByteArraySerializer && _named.IsChecked(payload.GetType()))
        {
            var hasName = _named.Names.ContainsKey(payload.GetType());
            RoundTrip.Check(payload, serializer, hasName, () => Deserialize(type, bytes));
        }

        return (type, bytes);
    }

    /// <summary>A parsed field has an array of its own, which needs no copy.</summary>
    public static byte[] ArrayOf(ByteString bytes) =>
        MemoryMarshal.TryGetArray(bytes.Memory, out var part) && part.Array?.Length == bytes.Length
            ? part.Array
            : bytes.ToByteArray();
}

internal readonly record struct NumberedEvent(long SequenceNr, StoredEvent Event);
