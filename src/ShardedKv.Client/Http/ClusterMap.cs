using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ShardedKv.Client.Http;

/// <summary>What a client needs of <c>/v1/status</c>: where the nodes are, and which of them leads a shard's group. The rest of the report is passed over.</summary>
internal sealed record ClusterMap(ImmutableArray<NodePlace> Nodes, ImmutableArray<GroupPlace> Groups, ImmutableArray<ShardPlace> Shards)
{
    public static ClusterMap Empty { get; } = new([], [], []);

    /// <summary>A drained node holds nothing, and may be stopped at any moment. A read-only node may be distant, or
    /// refuse writes.</summary>
    public IEnumerable<Uri> Addresses =>
        Nodes.Where(node => !node.IsDrained && !node.IsReadOnly).Select(AddressOf).OfType<Uri>();

    /// <returns>Null when it is not known.</returns>
    public Uri? LeaderOf(int shard)
    {
        var group = Shards.FirstOrDefault(row => row.Shard == shard)?.Group;
        var leader = Groups.FirstOrDefault(row => row.Group == group)?.LeaderNode;
        return leader is null ? null : AddressOf(Nodes.FirstOrDefault(row => row.Name == leader));
    }

    /// <exception cref="JsonException">The text is no report.</exception>
    public static ClusterMap Read(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, ClusterMapContext.Default.ClusterMap) is { Nodes.IsDefault: false, Groups.IsDefault: false, Shards.IsDefault: false } map
            ? map
            : throw new JsonException("The status report is incomplete.");

    private static Uri? AddressOf(NodePlace? node) => node?.HttpAddress is { } text && NodeAddress.TryParse(text, out var address) ? NodeAddress.RootOf(address) : null;
}

/// <param name="HttpAddress">host:port or a URL; null when it serves no HTTP.</param>
internal sealed record NodePlace(string Name, string? HttpAddress, bool IsDrained, bool IsReadOnly = false);

/// <param name="LeaderNode">Null while none is known.</param>
internal sealed record GroupPlace(int Group, string? LeaderNode);

internal sealed record ShardPlace(int Shard, int Group);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ClusterMap))]
internal sealed partial class ClusterMapContext : JsonSerializerContext;
