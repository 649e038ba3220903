using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Actors.Formation;

/// <summary>The gathering's messages as text: a dozen in a node's life, sent by Akka.Remote before there are links. Fields that a reader does not know it passes over.</summary>
internal static class FormationWire
{
    private static readonly JsonSerializerOptions Json = new() { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    public static string Encode(FirstNode from, DiscoveryBootstrapMessage message) =>
        JsonSerializer.Serialize(new Envelope(from, message), Json);

    /// <exception cref="JsonException">The text is no such message.</exception>
    public static (FirstNode From, DiscoveryBootstrapMessage Message) Decode(string text) =>
        JsonSerializer.Deserialize<Envelope>(text, Json) is { From.Name.Value.Length: > 0 } envelope
            ? (envelope.From, envelope.Message)
            : throw new JsonException("the message has no sender");

    public static string Encode(DiscoveryBootstrapRecord record) => JsonSerializer.Serialize(record, Json);

    /// <exception cref="JsonException">The text is no record.</exception>
    public static DiscoveryBootstrapRecord DecodeRecord(string text) =>
        JsonSerializer.Deserialize<DiscoveryBootstrapRecord>(text, Json)
        ?? throw new JsonException("the record is null");

    private sealed record Envelope(
        FirstNode From, [property: JsonPropertyName("Letter")] DiscoveryBootstrapMessage Message);
}
