using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Configurations;

/// <summary>A cluster's newest configuration with what goes with it, as plain values: for the endpoint, for its clients, and for the manifest
/// of a backup.</summary>
internal sealed record ConfigurationDocument(
    Guid Cluster, long Number, int FeatureLevel, LimitsDocument Limits, ImmutableArray<ShardDocument> Shards)
{
    /// <summary>The ID of the backup for whose restore an operator holds the cluster. It is empty while that restore
    /// has written nothing, and null if there is no hold.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? HeldFor { get; init; }

    /// <summary>Whether the cluster requires a login. A backup keeps this, so that a restore opens no data.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RequiresLogin { get; init; }
}

/// <param name="SessionLifetimeMs">Milliseconds.</param>
internal sealed record LimitsDocument(
    int KeyBytesMax, int ValueBytesMax, long SessionLifetimeMs, int SessionRepliesMax, int SessionsMax)
{
    /// <summary>Which part of a key decides its shard; left out where all of it does, as in all clusters of earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonConverter(typeof(JsonStringEnumConverter<KeyHashing>))]
    public KeyHashing Hashing { get; init; }
}

/// <summary>Routing keys [<paramref name="First"/>, <paramref name="End"/>).</summary>
internal sealed record ShardDocument(int Shard, long First, long End, int Group)
{
    [JsonIgnore]
    public RoutingRange Range => new(First, End);
}
