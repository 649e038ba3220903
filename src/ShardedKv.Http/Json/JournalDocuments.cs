using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("PersistenceIds", "One page of a journal's persistence IDs, in the order of their bytes.")]
internal sealed class PersistenceIdsDocument
{
    [Field("False if the store has no journal of this name.")]
    [JsonRequired]
    public bool JournalExists { get; set; }

    [Field("The persistence IDs.")]
    [JsonRequired]
    public PersistenceIdDocument[] Ids { get; set; } = [];

    [Field("Pass this as `after` to get the next page. Absent on the last page.")]
    public string? Next { get; set; }
}

[Document("PersistenceId", "A persistent actor.")]
internal sealed class PersistenceIdDocument
{
    [Field("The persistence ID.")]
    [JsonRequired]
    public string Id { get; set; } = "";

    [Field("The sequence number of its last event, even if that was deleted. It is 0 if there are only snapshots.")]
    [JsonRequired]
    public long HighestSequenceNr { get; set; }
}

[Document("Events", "One page of events. Those of one actor come with the oldest first.")]
internal sealed class EventsDocument
{
    [Field("The sequence number of the actor's last event. Absent if the journal does not know the persistence ID.")]
    public long? HighestSequenceNr { get; set; }

    [Field("Why the actor cannot recover. Absent if it can.")]
    public string? Problem { get; set; }

    [Field("The events. Those that were deleted are left out.")]
    [JsonRequired]
    public EventDocument[] Events { get; set; } = [];

    [Field("Pass this as `from`, or for the newest events as `before`, to get the next page.")]
    public long? Next { get; set; }
}

[Document("Snapshots", "One page of a persistent actor's snapshots, the newest first.")]
internal sealed class SnapshotsDocument
{
    [Field("The snapshots. They have no tags.")]
    [JsonRequired]
    public EventDocument[] Snapshots { get; set; } = [];

    [Field("Pass this as `before` to get the next page. Absent on the last page.")]
    public long? Next { get; set; }
}

[Document("Event", "An event or a snapshot as it is stored, with the beginning of its payload.")]
internal sealed class EventDocument : PayloadDocument
{
    [Field("The persistence ID, unless the request has named it.")]
    public string? PersistenceId { get; set; }

    [Field("The event's offset, where the request is not for one persistence ID.")]
    public long? Offset { get; set; }

    [Field("The event's sequence number.")]
    [JsonRequired]
    public long SequenceNr { get; set; }

    [Field(
        "True if this entry stands for the events of a write that is stored as a large value, which is not read. "
        + "`sequenceNr` is then that of the last one, and the members about the content are absent.")]
    public bool? Large { get; set; }

    [Field("When it was written.")]
    public DateTimeOffset? Timestamp { get; set; }

    [Field("The event's tags.")]
    public string[]? Tags { get; set; }
}

[Document("Payload", "What a serializer has written, or its beginning.")]
internal class PayloadDocument
{
    [Field("The manifest of the event adapter, or else that of the serializer.")]
    [JsonPropertyOrder(1)]
    public string? Manifest { get; set; }

    [Field("The id of the Akka.NET serializer that wrote the payload.")]
    [JsonPropertyOrder(1)]
    public int? SerializerId { get; set; }

    [Field("The length of the whole payload in bytes.")]
    [JsonPropertyOrder(1)]
    public int? PayloadBytes { get; set; }

    [Field("The payload or its beginning, if it is UTF-8. Of an event, it has up to 8 KiB.")]
    [JsonPropertyOrder(1)]
    public Utf8Text? Payload { get; set; }

    [Field("The same in base64url, if it is not UTF-8.")]
    [JsonPropertyOrder(1)]
    public Base64Bytes? Payload64 { get; set; }

    [Field("If the payload can be read as protobuf, its fields by number, one on each line.")]
    [JsonPropertyOrder(1)]
    public string? Protobuf { get; set; }
}
