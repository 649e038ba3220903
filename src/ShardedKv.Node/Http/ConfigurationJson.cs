using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Actors.Administration;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;

namespace ShardedKv.Node.Http;

/// <summary>The document as JSON.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ConfigurationJson
{
    /// <param name="record">With a configuration at least.</param>
    public static ConfigurationDocument Of(ClusterRecord record) => ConfigurationDocuments.Of(record);

    [Obsolete("Pass a ClusterRecord."), EditorBrowsable(EditorBrowsableState.Never)]
    [OverloadResolutionPriority(-1)]
    public static ConfigurationDocument Of(MetaState meta) => Of(NodeOperator.RecordOf(meta));

    public static byte[] Write(ConfigurationDocument document) =>
        JsonSerializer.SerializeToUtf8Bytes(document, ConfigurationJsonContext.Default.ConfigurationDocument);

    /// <exception cref="JsonException">The text is no such document.</exception>
    public static ConfigurationDocument Read(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, ConfigurationJsonContext.Default.ConfigurationDocument) ?? throw new JsonException("The document is null.");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ConfigurationDocument))]
internal sealed partial class ConfigurationJsonContext : JsonSerializerContext;
