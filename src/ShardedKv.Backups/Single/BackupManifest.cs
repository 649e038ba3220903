using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Backups.Single;

/// <summary><c>backup.json</c>: what a backup holds. Written last, so that a backup without one is none.</summary>
/// <param name="Backup">Names this backup; a restore of it that is taken up again is known by it.</param>
/// <param name="Taken">When it began: every write that was acknowledged before is in it.</param>
internal sealed record BackupManifest(
    int Format, Guid Backup, DateTimeOffset Taken, ConfigurationDocument Configuration, ImmutableArray<BackupFile> Shards)
{
    public const string FileName = "backup.json";
    public const int FormatNow = 1;

    /// <summary>It differs only in its number, which makes older programs refuse the backup before they would call it
    /// damaged; see <see cref="Engine.Backups.BackupSum.With"/>.</summary>
    public const int FormatWithLocalIndexes = 2;

    /// <inheritdoc cref="FormatWithLocalIndexes"/>
    public const int FormatWithLives = 3;

    /// <summary>The longest manifest: of a cluster with as many shards as one can have.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    private const string SealBefore = ",\n  \"sha256\": \"";
    private const string SealAfter = "\"\n}\n";
    private static readonly int SealBytes = SealBefore.Length + (2 * SHA256.HashSizeInBytes) + SealAfter.Length;

    /// <summary>Whether all shards are of one instant. Earlier versions neither write nor need it.</summary>
    public bool Consistent { get; init; }

    /// <summary>The users, roles and tokens, as <see cref="Core.Security.SavedAccess"/> writes them; null if they were
    /// not saved. Earlier versions ignore them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Access { get; init; }

    /// <summary>A large value counts once, except in files that lack <see cref="BackupFile.Keys"/>.</summary>
    [JsonIgnore]
    public long Keys => Shards.Sum(shard => shard.Keys ?? shard.Rows);

    public BackupInfo Describe() => new()
    {
        Id = Backup.ToString(),
        Time = Taken,
        Cluster = Configuration.Cluster,
        Keys = Keys,
        NewBytes = Shards.Sum(file => file.Bytes),
        HasUsers = Access is not null,
    };

    /// <summary>JSON whose last member is the SHA-256 of every byte before it.</summary>
    public byte[] Write()
    {
        var whole = Shards.Any(file => file.HasLives) ? this with { Format = FormatWithLives }
            : Shards.Any(file => file.HasLocalEntries) ? this with { Format = FormatWithLocalIndexes }
            : this;
        var body = JsonSerializer.Serialize(whole, BackupManifestContext.Default.BackupManifest)[..^"\n}".Length];
        return Encoding.UTF8.GetBytes(body + SealOf(Encoding.UTF8.GetBytes(body)));
    }

    /// <exception cref="BackupDamageException">The bytes are not what <see cref="Write"/> wrote, or of a newer format.</exception>
    public static BackupManifest Read(string file, ReadOnlySpan<byte> bytes)
    {
        var end = bytes.Length - SealBytes;
        if (end < 0 || !bytes[end..].SequenceEqual(Encoding.UTF8.GetBytes(SealOf(bytes[..end]))))
        {
            throw new BackupDamageException(file, Math.Max(0, end), "its checksum does not match its content");
        }

        try
        {
            var manifest = JsonSerializer.Deserialize(bytes, BackupManifestContext.Default.BackupManifest)!;
            return manifest.Format is >= FormatNow and <= FormatWithLives
                ? manifest
                : throw new BackupException(
                    BackupFailure.Refused, $"{file} has format {manifest.Format}, which needs a newer program.");
        }
        catch (JsonException failure)
        {
            throw new BackupDamageException(file, 0, failure.Message);
        }
    }

    private static string SealOf(ReadOnlySpan<byte> body) => SealBefore + Convert.ToHexStringLower(SHA256.HashData(body)) + SealAfter;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, NewLine = "\n")]
[JsonSerializable(typeof(BackupManifest))]
internal sealed partial class BackupManifestContext : JsonSerializerContext;
