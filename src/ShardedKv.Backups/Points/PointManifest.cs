using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Backups.Points;

/// <summary>Describes a restore point. It names every file that the point needs, and is written after them.</summary>
internal sealed record PointManifest(int Format, ConfigurationDocument Configuration, ImmutableArray<PointShard> Shards)
{
    public const int FormatNow = 1;

    /// <summary>The number of the cluster's newest recovery from a lost majority; 0 if there was none.</summary>
    public long Recovery { get; init; }

    /// <summary>As <see cref="History.Recoveries"/>; null in the points of earlier versions.</summary>
    public ImmutableArray<long>? Recoveries { get; init; }

    /// <summary>The node, its machine and its data directory; null in the points of earlier versions.</summary>
    public string? TakenBy { get; init; }

    /// <summary>A majority of the meta group's nodes had saved the point's id before it was published. Only then does a
    /// cluster that does not know the id know that the point is not its own.</summary>
    public bool IsAnnounced { get; init; }

    /// <summary>The cluster required a login. Earlier versions say that only in <see cref="Access"/>.</summary>
    public bool RequiresLogin { get; init; }

    /// <summary>The clusters that this one was restored from; null in the points of earlier versions.</summary>
    public ImmutableArray<Ancestor>? Ancestors { get; init; }

    /// <summary>The layers of earlier points that the cluster has found damaged; null if there are none.</summary>
    public ImmutableArray<DamagedLayer>? Damaged { get; init; }

    /// <summary>The users, roles and tokens, as <see cref="Core.Security.SavedAccess"/> writes them; null if they were
    /// not saved. Earlier versions ignore them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Access { get; init; }

    /// <summary>A large value counts once, except in shards that lack <see cref="PointShard.Keys"/>.</summary>
    [JsonIgnore]
    public long Keys => Shards.Sum(shard => shard.Keys ?? shard.Rows);

    /// <summary>What a history of the same cluster is to that of this point.</summary>
    public HistoryRelation KinshipOf(History own) => own.To(HistoryBeside(own));

    /// <summary>Earlier versions recorded only the newest recovery, and took one with a higher number for a later one.
    /// So their points are placed in the line of another history of the same cluster.</summary>
    public History HistoryBeside(History other) => new(Configuration.Cluster)
    {
        Recoveries = Recoveries ?? (
            Recovery == 0 ? []
            : Recovery < other.Recoveries.LastOrDefault() ? other.Recoveries[..^1]
            : Recovery == other.Recoveries.LastOrDefault() ? other.Recoveries
            : other.Recoveries.Add(Recovery)),
    };

    /// <summary>The bytes of the layers that a point has added to its target.</summary>
    public long BytesAddedBy(PointId point) => Shards
        .Select(shard => shard.Layers[^1])
        .Where(layer => layer.Point == point.ToString())
        .Sum(layer => layer.RowsBytes + layer.KeysBytes);

    public IEnumerable<string> Files() =>
        from shard in Shards
        from layer in shard.Layers
        from part in Enum.GetValues<LayerPart>()
        select PointName.LayerFile(Configuration.Cluster, layer.Point, shard.Shard, part);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, PointJson.Default.PointManifest);

    /// <exception cref="CoreFormatException">The bytes are not a manifest, or one of a newer format.</exception>
    public static PointManifest Decode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var manifest = JsonSerializer.Deserialize(bytes.Span, PointJson.Default.PointManifest);
            return manifest switch
            {
                { Format: not FormatNow } => throw new CoreFormatException(
                    $"it has format {manifest.Format}, and this version reads format {FormatNow}"),
                { Shards.IsDefault: false } when manifest.Shards.All(IsValid) => manifest,
                _ => throw new CoreFormatException("it does not name the layers of each shard"),
            };
        }
        catch (JsonException failure)
        {
            throw new CoreFormatException($"it is not a manifest: {failure.Message}");
        }
    }

    private static bool IsValid(PointShard shard) =>
        !shard.Layers.IsDefaultOrEmpty && shard.Layers.All(layer => PointId.Parse(layer.Point) is not null);
}

/// <summary>One shard of a restore point.</summary>
/// <param name="First">With <paramref name="End"/>, the shard's range of routing keys.</param>
/// <param name="Time">The shard's own time in milliseconds, by which its keys expire.</param>
/// <param name="Hash">With <paramref name="Rows"/>, the <see cref="Engine.Backups.BackupSum"/> of the shard as the
/// store had it. The merged layers must add up to the same.</param>
/// <param name="Layers">The oldest first. The first is a full copy, and each of the others has what changed since.
/// </param>
internal sealed record PointShard(
    int Shard, long First, long End, long Revision, long Time, long Rows, ulong Hash, ImmutableArray<Layer> Layers)
{
    /// <summary>The rows without the parts of large values. Null if an earlier version wrote the shard; such a version
    /// ignores this field.</summary>
    public long? Keys { get; init; }

    /// <summary>The hash that the store kept of the shard's data; null if it is not known.</summary>
    public ulong? StateHash { get; init; }

    /// <summary>The <see cref="PointName.Clock"/> of the first layer; null if an earlier version wrote the point.
    /// </summary>
    public TimeSpan? CopiedAt { get; init; }

    public bool Uses(DamagedLayer layer) => layer.Shard == Shard && Layers.Any(own => own.Point == layer.Point);
}

/// <param name="Point">The id of the point that wrote the layer.</param>
internal sealed record DamagedLayer(int Shard, string Point)
{
    /// <summary>The <see cref="PointName.Clock"/> of the first point that knew of it.</summary>
    public TimeSpan NotedAt { get; init; }

    /// <summary>The target has only refused to give it. It is replaced, but it may well be sound.</summary>
    public bool IsInDoubt { get; init; }
}

/// <param name="Point">The id of the point that wrote it.</param>
internal sealed record Layer(string Point, long RowsBytes, long KeysBytes)
{
    public long BytesOf(LayerPart part) => part == LayerPart.Rows ? RowsBytes : KeysBytes;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(PointManifest))]
[JsonSerializable(typeof(LifeSign))]
[JsonSerializable(typeof(CopyMark))]
internal sealed partial class PointJson : JsonSerializerContext;
