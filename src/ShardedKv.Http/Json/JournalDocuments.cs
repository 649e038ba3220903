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

[Document("Events", "One page of a persistent actor's events, the oldest first.")]
internal sealed class EventsDocument
{
    [Field("The sequence number of the actor's last event. Absent if the journal does not know the persistence ID.")]
    public long? HighestSequenceNr { get; set; }

    [Field("The events. Those that were deleted are left out.")]
    [JsonRequired]
    public EventDocument[] Events { get; set; } = [];

    [Field("Pass this as `from` to get the next page. Absent on the last page.")]
    public long? Next { get; set; }
}

[Document("Event", "An event as it is stored. The beginning of its payload is in `payload` or `payload64`.")]
internal sealed class EventDocument
{
    [Field("The event's sequence number.")]
    [JsonRequired]
    public long SequenceNr { get; set; }

    [Field(
        "True if this entry stands for the events of a write that is stored as a large value, which is not read. "
        + "`sequenceNr` is then that of the last one, and all other members are absent.")]
    public bool? Large { get; set; }

    [Field("When it was written.")]
    public DateTimeOffset? Timestamp { get; set; }

    [Field("The manifest of the event adapter, or else that of the serializer.")]
    public string? Manifest { get; set; }

    [Field("The id of the Akka.NET serializer that wrote the payload.")]
    public int? SerializerId { get; set; }

    [Field("The event's tags.")]
    public string[]? Tags { get; set; }

    [Field("The length of the whole payload in bytes.")]
    public int? PayloadBytes { get; set; }

    [Field("Up to 8 KiB of the payload, if it is UTF-8.")]
    public Utf8Text? Payload { get; set; }

    [Field("Up to 8 KiB of the payload in base64url.")]
    public Base64Bytes? Payload64 { get; set; }
}
