using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Core.Backups;

/// <summary>What a set of rows adds up to: how many there are, and the sum modulo 2^64 of their hashes, in whatever order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BackupSum(long Rows, ulong Hash)
{
    /// <summary>A row that expires counts as such: a program that does not know of it would keep the key for ever, and so refuses the backup. When it expires does not count: that is
    /// another time in each export.</summary>
    /// <remarks>A value with local index entries also counts differently, because an older program would restore it
    /// without its index rows.</remarks>
    public BackupSum With(BackupRow row)
    {
        LogTime? expiry = row.HasLocalEntries ? new LogTime(1) : row.ExpiresIn is null ? null : new LogTime(0);
        return new(Rows + 1, Hash + RowHash.Of(row.Key.Span, ValueRow.Write(row.Revision, row.Value.Span, default, expiry)));
    }

    public static BackupSum operator +(BackupSum left, BackupSum right) => new(left.Rows + right.Rows, left.Hash + right.Hash);

    public static BackupSum Add(BackupSum left, BackupSum right) => left + right;

    public override string ToString() => $"{Rows} rows, {Hash:x16}";
}
