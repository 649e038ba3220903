using System.Runtime.CompilerServices;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Backups;

/// <summary>The checksum of a set of rows: their number, and the sum of their hashes modulo 2^64. It does not depend on
/// the rows' order.</summary>
internal readonly record struct BackupSum(long Rows, ulong Hash)
{
    /// <summary>Returns the sum with one more row.</summary>
    /// <remarks>The hash includes whether the row expires. A version without expiry would keep the key for ever, and
    /// this makes it refuse the backup instead. The expiry time is not hashed, because it differs in each export. A
    /// value with local index entries is also hashed differently, because an older version would restore it without its
    /// index rows. So is an entity's head with a life, which an older version would restore and never write to again.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public BackupSum With(BackupRow row) =>
        WithRow(row.Key.Span, row.Revision, row.Value.Span, row.ExpiresIn is not null);

    /// <inheritdoc cref="With"/>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal BackupSum WithRow(ReadOnlySpan<byte> key, Revision revision, ReadOnlySpan<byte> value, bool expires)
    {
        var isNewer = StoredValue.HasLocalEntries(key, value) || EntityHead.HasLife(key, value);
        LogTime? expiry = isNewer ? new LogTime(1) : expires ? new LogTime(0) : null;
        Span<byte> header = stackalloc byte[ValueRow.HeaderBytesMax];
        return new(Rows + 1, Hash + RowHash.Of(key, header[..ValueRow.WriteHeader(header, revision, expiry)], value));
    }

    public static BackupSum operator +(BackupSum left, BackupSum right) =>
        new(left.Rows + right.Rows, left.Hash + right.Hash);

    public static BackupSum Add(BackupSum left, BackupSum right) => left + right;

    public override string ToString() => $"{Rows} rows, {Hash:x16}";
}
