using System.Buffers;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Core.Backups;

/// <summary>The checksum of a set of rows: their number, and the sum of their hashes modulo 2^64. It does not depend on
/// the rows' order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BackupSum(long Rows, ulong Hash)
{
    /// <summary>Returns the sum with one more row.</summary>
    /// <remarks>The hash includes whether the row expires. A version without expiry would keep the key for ever, and
    /// this makes it refuse the backup instead. The expiry time is not hashed, because it differs in each export. A
    /// value with local index entries is also hashed differently, because an older version would restore it without its
    /// index rows.</remarks>
    public BackupSum With(BackupRow row)
    {
        LogTime? expiry = row.HasLocalEntries ? new LogTime(1) : row.ExpiresIn is null ? null : new LogTime(0);
        var length = ValueRow.HeaderBytesFor(expiry) + row.Value.Length;
        var stored = ArrayPool<byte>.Shared.Rent(length);
        row.Value.Span.CopyTo(stored.AsSpan(ValueRow.WriteHeader(stored, row.Revision, expiry)));
        var hash = RowHash.Of(row.Key.Span, stored.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(stored);
        return new(Rows + 1, Hash + hash);
    }

    public static BackupSum operator +(BackupSum left, BackupSum right) =>
        new(left.Rows + right.Rows, left.Hash + right.Hash);

    public static BackupSum Add(BackupSum left, BackupSum right) => left + right;

    public override string ToString() => $"{Rows} rows, {Hash:x16}";
}
