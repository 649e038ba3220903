using System.Globalization;
using ShardedKv.Core.Backups;

namespace ShardedKv.Cli.Backups;

/// <param name="Revision">The shard's.</param>
/// <param name="Hash">The rows' sum as the file's trailer has it, 16 hexadecimal digits.</param>
/// <param name="Sha256">Of the file's bytes, 64 hexadecimal digits.</param>
internal sealed record BackupFile(int Shard, string File, long Bytes, long Rows, long Revision, string Hash, string Sha256)
{
    public static string NameOf(int shard) => string.Create(CultureInfo.InvariantCulture, $"shard-{shard:d5}.skvb");

    public static string HashOf(BackupSum sum) => sum.Hash.ToString("x16", CultureInfo.InvariantCulture);
}
