using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Scans;

/// <summary>Lists a shard's locks, or the sizes of its keys, for operators.</summary>
internal static class ShardInspection
{
    /// <summary>One reply examines at most this many rows, or <see cref="ExaminedBytesMax"/> bytes, however few of the
    /// rows it returns.</summary>
    public const int ExaminedRowsMax = 4_096;
    public const int ExaminedBytesMax = 2 << 20;

    /// <param name="logged">The shard's time in the snapshot. What has expired by then is left out.</param>
    /// <param name="now">The shard's time by the replica's clock.</param>
    public static Scanned Read(
        ScanShard request, OwnedShard shard, LogTime logged, LogTime now, IStoreSnapshot snapshot)
    {
        var scan = request.Scan;
        var prefix = scan.View == ScanView.Locks ? shard.NamedLockPrefix : shard.ValuePrefix;
        var rows = ImmutableArray.CreateBuilder<ScannedRow>();
        var (examined, examinedBytes, shownBytes) = (0, 0L, 0L);
        now = LogTime.Max(logged, now);
        foreach (var (stored, row) in ShardScan.StoredRows(scan, prefix, snapshot))
        {
            var (name, expiry) = (stored[prefix.Length..], ValueRow.ExpiryOf(row));
            var summary = expiry <= logged ? null
                : scan.View == ScanView.Locks ? LockOf(LockRow.Decode(row), now)
                : SizeOf(ValueRow.ValueOf(row), shard.Shard, scan.ValueBytesMin);
            if (summary is not null)
            {
                // The key is copied, because it may share its memory with the value.
                rows.Add(new ScannedRow(Key.Of(name.ToArray()), ValueRow.RevisionOf(row), summary)
                {
                    ExpiresIn = ShardScan.TimeLeft(expiry, now),
                });
                shownBytes += name.Length + summary.Length;
            }

            examinedBytes += row.Length;
            if (++examined == ExaminedRowsMax || examinedBytes >= ExaminedBytesMax
                || rows.Count > scan.Limit || shownBytes >= request.BytesMax)
            {
                return new Scanned(rows.ToImmutable(), rows.Count, Key.Of(name.ToArray()));
            }
        }

        return new Scanned(rows.ToImmutable(), rows.Count, null);
    }

    private static byte[]? SizeOf(ReadOnlyMemory<byte> value, ShardId shard, long bytesMin)
    {
        var bytes = ObjectHead.Of(value)?.Length ?? value.Length;
        return bytes < bytesMin ? null : new ListedSize(bytes, shard).Encode();
    }

    /// <returns>Null for a row that only remembers the token of a lock in another shard.</returns>
    private static byte[]? LockOf(LockRow row, LogTime now)
    {
        if (row.Holder is null)
        {
            return null;
        }

        var line = row.Waiters.RemoveAll(waiter => waiter.Until <= now);
        LockClient[] waiters = [.. line.Take(ListedLock.WaitersMax).Select(waiter => ClientOf(waiter.Note, now))];
        return new ListedLock(ClientOf(row.Note, now), row.IsRevoked, line.Count, waiters).Encode();
    }

    private static LockClient ClientOf(LockNote? note, LogTime now) => note is null
        ? new LockClient(null, null)
        : new LockClient(
            Encoding.UTF8.GetString(note.Label.Span), Math.Max(0, now.UnixMilliseconds - note.Since.UnixMilliseconds));
}
