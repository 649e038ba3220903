using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;

namespace ShardedKv.Node.Http;

/// <summary>The document as JSON.</summary>
internal static class ConfigurationJson
{
    /// <param name="record">With a configuration at least.</param>
    public static ConfigurationDocument Of(ClusterRecord record) => ConfigurationDocuments.Of(record);

    public static byte[] Write(ConfigurationDocument document) =>
        JsonSerializer.SerializeToUtf8Bytes(document, ConfigurationJsonContext.Default.ConfigurationDocument);

    /// <exception cref="JsonException">The text is no such document.</exception>
    public static ConfigurationDocument Read(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, ConfigurationJsonContext.Default.ConfigurationDocument) ?? throw new JsonException("The document is null.");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ConfigurationDocument))]
internal sealed partial class ConfigurationJsonContext : JsonSerializerContext;
