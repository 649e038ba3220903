using System.Text.Json.Serialization;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Data;

/// <summary>One line of the export of an entity or a collection. It has exactly one member. People keep these files, so
/// later versions must read them.</summary>
/// <remarks>An export begins with <see cref="Entity"/> or <see cref="Collection"/>, and ends with <see cref="End"/>, so
/// that one which was cut off is noticed. An entity's snapshots come before its events: an interrupted import then
/// never leaves events without the state before them.</remarks>
internal sealed record ExportLine
{
    public const int Format = 1;

    /// <summary>The longest event or snapshot. A node holds one whole, in several copies.</summary>
    public const int PayloadBytesMax = 64 << 20;

    public static readonly ExportLine Last = new() { End = true };

    public EntityHeader? Entity { get; init; }

    public CollectionHeader? Collection { get; init; }

    public ExportedEvent? Snapshot { get; init; }

    public ExportedEvent? Event { get; init; }

    public ExportedValue? Value { get; init; }

    public bool? End { get; init; }

    /// <summary>About how many lines follow this header.</summary>
    [JsonIgnore]
    public long? Count => Entity?.HighestSequenceNr ?? Collection?.Count;

    [JsonIgnore]
    public int Members =>
        new object?[] { Entity, Collection, Snapshot, Event, Value, End }.Count(one => one is not null);
}

/// <param name="Partitions">Like <paramref name="IsSeparate"/>, it is needed only to create the journal.</param>
internal sealed record EntityHeader(
    int Format, string Journal, string PersistenceId, long HighestSequenceNr, int Partitions, bool IsSeparate = false);

/// <param name="Count">About how many values follow; null if that is not known.</param>
internal sealed record CollectionHeader(int Format, string Name, ExportedIndex[] Indexes, long? Count = null);

internal sealed record ExportedIndex(string Name, string Kind, bool IsComplete);

/// <summary>The payload is text where it can be, so that people can read and edit it.</summary>
internal abstract record ExportedPayload
{
    [JsonPropertyOrder(1)]
    public Utf8Text? Payload { get; init; }

    [JsonPropertyOrder(1)]
    public Base64Bytes? Payload64 { get; init; }

    /// <exception cref="ArgumentException">It has none, or both forms.</exception>
    [JsonIgnore]
    public ReadOnlyMemory<byte> Bytes
    {
        get => Payload is null != Payload64 is null
            ? BytesJson.Join(Payload, Payload64)!.Value
            : throw new ArgumentException("It needs either `payload` or `payload64`.");
        init => (Payload, Payload64) = PayloadText.IsText(value.Span)
            ? (new Utf8Text(value), null)
            : ((Utf8Text?)null, new Base64Bytes(value));
    }
}

/// <summary>An event, or a snapshot, which has only the first four members.</summary>
/// <param name="IsDeleted">True for an event that the actor has deleted, and the journal keeps for projections.</param>
internal sealed record ExportedEvent(
    long SequenceNr,
    DateTimeOffset Timestamp,
    int SerializerId,
    string Manifest,
    string? AdapterManifest = null,
    string? Writer = null,
    string[]? Tags = null,
    bool? IsDeleted = null) : ExportedPayload;

/// <param name="Index">What the application had computed for this payload.</param>
internal sealed record ExportedValue(string Id, [property: JsonPropertyOrder(2)] ExportedFields? Index = null)
    : ExportedPayload
{
    /// <summary>Its fields are those of the cluster into which it is imported, whatever the export's indexes are.
    /// </summary>
    [JsonIgnore]
    public bool IsIndexedHere { get; init; }
}

/// <param name="Fields">The encoded fields, by the name of each index.</param>
/// <param name="Checksum">Of the ID, the payload and these fields. The fields of an edited line are ignored.</param>
internal sealed record ExportedFields(Dictionary<string, Base64Bytes[]> Fields, uint Checksum);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    AllowDuplicateProperties = false,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ExportLine))]
internal sealed partial class ExportJson : JsonSerializerContext;
