using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Backups;

namespace ShardedKv.Actors.Backups;

/// <summary>Asks the node that keeps a shard for a cut to write it to the target, or only to keep it for longer.
/// </summary>
/// <param name="Repository">The caller's <see cref="BackupRepository.Identity"/>.</param>
/// <param name="Cut">The text of a <see cref="Core.Requests.CutPlace"/>.</param>
internal sealed record ShardCall(string Repository, int Shard, string Cut, ShardBackup Work)
{
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.ShardCall);

    public static ShardCall Decode(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, BackupJson.Default.ShardCall)!;
}

/// <param name="Written">Null while the node is still at work.</param>
internal sealed record ShardAnswer(PointShard? Written)
{
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.ShardAnswer);

    public static ShardAnswer Decode(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, BackupJson.Default.ShardAnswer)!;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ShardCall))]
[JsonSerializable(typeof(ShardAnswer))]
internal sealed partial class BackupJson : JsonSerializerContext;
