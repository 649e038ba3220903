using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;

namespace ShardedKv.Node.Http;

/// <summary>The document as JSON.</summary>
internal static class QueryJson
{
    public static QueryDocument Of(ClusterRecord record, Configuration configuration) => new(
        configuration.Number.Value,
        configuration.Epoch,
        [.. configuration.Shards.Select(shard => new ShardDocument(shard.Shard.Value, shard.Range.First, shard.Range.End, shard.Group.Value))],
        [.. configuration.Shards.Select(shard => shard.Group).Distinct().Order().Select(group => new GroupDocument(
            group.Value,
            record.Groups.TryGetValue(group, out var nodes) ? [.. nodes.Select(node => node.Value)] : []))]);

    public static byte[] Write(QueryDocument document) => JsonSerializer.SerializeToUtf8Bytes(document, QueryJsonContext.Default.QueryDocument);

    /// <exception cref="JsonException">The text is no such document.</exception>
    public static QueryDocument Read(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, QueryJsonContext.Default.QueryDocument) ?? throw new JsonException("The document is null.");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(QueryDocument))]
internal sealed partial class QueryJsonContext : JsonSerializerContext;
