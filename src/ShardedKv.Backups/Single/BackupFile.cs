using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Serialization;

namespace ShardedKv.Backups.Single;

/// <param name="Revision">The shard's.</param>
/// <param name="Hash">The rows' sum as the file's trailer has it, 16 hexadecimal digits.</param>
/// <param name="Sha256">Of the file's bytes, 64 hexadecimal digits.</param>
internal sealed record BackupFile(int Shard, string File, long Bytes, long Rows, long Revision, string Hash, string Sha256)
{
    /// <summary>The rows without the parts of large values. Null if an earlier version wrote the backup; such a version
    /// ignores this field.</summary>
    public long? Keys { get; init; }

    /// <summary>Whether the backup needs <see cref="BackupManifest.FormatWithLocalIndexes"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasLocalEntries { get; init; }

    /// <summary>Whether the backup needs <see cref="BackupManifest.FormatWithLives"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasLives { get; init; }

    /// <summary>A pattern that also matches the files of a backup that was interrupted.</summary>
    public const string AnyName = "shard-*.skvb*";

    public static string NameOf(int shard) => string.Create(CultureInfo.InvariantCulture, $"shard-{shard:d5}.skvb");

    /// <param name="export">It has been read to its end.</param>
    /// <param name="sha">Of all its bytes.</param>
    public static BackupFile Of(ExportReader export, IncrementalHash sha)
    {
        var (header, sum) = (export.Check.Header!, export.Check.Sum);
        return new BackupFile(
            header.Shard.Value, NameOf(header.Shard.Value), export.Length, sum.Rows, header.Revision.Value,
            sum.Hash.ToString("x16", CultureInfo.InvariantCulture), Convert.ToHexStringLower(sha.GetHashAndReset()))
        {
            Keys = export.Check.Keys,
            HasLocalEntries = export.Check.HasLocalEntries,
            HasLives = export.Check.HasLives,
        };
    }
}
