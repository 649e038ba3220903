using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Scheduling;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>Asks the node that keeps a shard for a cut to write it to the target, or only to keep it for longer.
/// </summary>
/// <param name="Repository">The caller's <see cref="BackupRepository.Identity"/>.</param>
/// <param name="Cut">The text of a <see cref="Core.Requests.CutPlace"/>.</param>
internal sealed record ShardCall(string Repository, int Shard, string Cut, ShardBackup Work);

/// <param name="Written">Null while the node is still at work.</param>
internal sealed record ShardAnswer(PointShard? Written);

/// <summary>Asks the leader of the meta group for a restore point. It is repeated until the point is there.</summary>
internal sealed record PointCall(Guid Id, bool Full, bool Users);

/// <summary>Both others are null while the leader is still at work.</summary>
internal sealed record PointAnswer(bool Leads, BackupInfo? Point = null, string? Failure = null);

/// <summary>Asks for the next bytes of a shard's export. The first call opens it.</summary>
/// <param name="Offset">The bytes that the caller has. Null closes the export.</param>
/// <param name="IsSummary">The caller needs only the header and the sum.</param>
internal sealed record ExportCall(Guid Id, int Shard, string? Cut, long? Offset, bool IsSummary = false);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ShardCall))]
[JsonSerializable(typeof(ShardAnswer))]
[JsonSerializable(typeof(PointCall))]
[JsonSerializable(typeof(PointAnswer))]
[JsonSerializable(typeof(ExportCall))]
[JsonSerializable(typeof(BackupSchedule))]
internal sealed partial class BackupJson : JsonSerializerContext
{
    public static byte[] Encode<T>(T message) => JsonSerializer.SerializeToUtf8Bytes(message, typeof(T), Default);

    public static T Decode<T>(ReadOnlyMemory<byte> bytes) =>
        (T)JsonSerializer.Deserialize(bytes.Span, typeof(T), Default)!;
}
