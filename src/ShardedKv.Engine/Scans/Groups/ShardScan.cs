using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Scans;

/// <summary>Reads one page of a scan from a snapshot, merging the keys of one or more shards of a group in key
/// order.</summary>
internal static class ShardScan
{
    /// <summary>The most keys that one request counts, which takes some tens of milliseconds. A larger shard is counted
    /// in several requests, and so not as of one instant.</summary>
    public const int CountMax = 20_000;

    /// <summary>The most expired keys that one request skips for each of its shards. After thousands of keys have
    /// expired together, a page can therefore be empty although more pages follow.</summary>
    public const int ExpiredSkippedMax = 4_096;

    /// <summary>A merge reads some rows of each shard that it does not return. So rows of this size or larger are read
    /// in full only when they are returned. Shorter rows cost less to copy than to look up.</summary>
    public const int MergedRowBytesMax = 2_048;

    private static readonly Comparer<Key> Ascending = Comparer<Key>.Create(static (a, b) => a.CompareTo(b));
    private static readonly Comparer<Key> Descending = Comparer<Key>.Create(static (a, b) => b.CompareTo(a));

    /// <returns>A page whose <see cref="Scanned.Next"/> is set if a limit has ended it. Its mark is that of the first
    /// shard that has one, and a page of several shards has all marks in <see cref="Scanned.Seen"/>.</returns>
    public static Scanned Read(ScanShard request, ListedShard[] shards, IStoreSnapshot snapshot) =>
        WithMarks(request, shards, Page(request, shards, snapshot));

    /// <summary>Adds the revisions at which the shards were read.</summary>
    private static Scanned WithMarks(ScanShard request, ListedShard[] shards, Scanned page)
    {
        var seen = SessionToken.FromMarks(
            shards.Select(shard => new ShardMark(
                shard.Owned.Shard, MarkRevision(request.Scan, shard.Revision, shard.HasSkippedExpired))),
            cluster: null);
        return page with
        {
            Mark = seen.IsEmpty ? null : seen.Marks[0],
            Seen = request.SpansShards ? seen : SessionToken.Empty,
        };
    }

    /// <summary>Returns the revision with which the reply is marked.</summary>
    /// <remarks>A watch can resume after the mark, so the mark is normally the revision that was read: the next
    /// revision may be a write of any key. Only a session scan that has hidden expired keys gets the next revision, as
    /// a get does, so that no replica shows those keys to the session again (<see cref="ExpiryRules"/>).</remarks>
    private static Revision MarkRevision(Scan scan, Revision shown, bool hides) =>
        hides && scan.Tier is ReadTier.SessionTier ? shown.Next() : shown;

    /// <summary>Whether a transaction has locked a key of the range.</summary>
    public static bool HasLocks(Scan scan, byte[] lockPrefix, IStoreSnapshot snapshot)
    {
        var (first, end) = Bounds(scan, lockPrefix);
        return first.AsSpan().SequenceCompareTo(end) < 0 && snapshot.Scan(first, end).Any();
    }

    /// <summary>Returns the complete stored rows in the range of an ascending scan.</summary>
    public static IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> StoredRows(
        Scan scan, byte[] prefix, IStoreSnapshot snapshot)
    {
        var (first, end) = Bounds(scan, prefix);
        return first.AsSpan().SequenceCompareTo(end) >= 0
            ? []
            : VisibleRanges(scan, prefix, first, end).SelectMany(range => snapshot.Scan(range.First, range.End));
    }

    /// <summary>Returns the ranges to read, in the scan's order. They leave out the store's reserved keys, unless the
    /// scan begins among them.</summary>
    private static IEnumerable<(byte[] First, byte[] End)> VisibleRanges(
        Scan scan, byte[] prefix, byte[] first, byte[] end)
    {
        if (scan.Range.From is { } from && ReservedKeys.Contains(from.Span))
        {
            return [(first, end)];
        }

        var (reserved, behind) =
            (StoreKeys.Value(prefix, ReservedKeys.Prefix), StoreKeys.Value(prefix, ReservedKeys.Range.To!.Value.Span));
        var ranges = new[] { (First: first, End: Least(end, reserved)), (First: Greatest(first, behind), End: end) }
            .Where(range => range.First.AsSpan().SequenceCompareTo(range.End) < 0);
        return scan.Descending ? ranges.Reverse() : ranges;
    }

    private static Scanned Page(ScanShard request, ListedShard[] shards, IStoreSnapshot snapshot)
    {
        var scan = request.Scan;
        var rowBytesMax = scan.Content != ScanContent.Values ? ValueRow.HeaderBytesMax
            : request.SpansShards ? MergedRowBytesMax
            : int.MaxValue;
        var rows = ImmutableArray.CreateBuilder<ScannedRow>();
        var (count, bytes, hidden) = (0, 0, 0);
        foreach (var (shard, key, row) in Merged(scan, shards, rowBytesMax, snapshot))
        {
            var expiry = ValueRow.ExpiryOf(row);
            if (expiry <= shard.Time)
            {
                shard.HasSkippedExpired = true;
                if (++hidden == Math.Min(CountMax, ExpiredSkippedMax * shards.Length))
                {
                    return new Scanned(rows.DrainToImmutable(), count, key);
                }
            }
            else if (scan.Content == ScanContent.Count)
            {
                if (++count == CountMax)
                {
                    return new Scanned([], count, key);
                }
            }
            else if (count == scan.Limit || (count > 0 && bytes >= request.BytesMax))
            {
                var last = rows[^1].Key;
                return new Scanned(rows.DrainToImmutable(), count, last);
            }
            else
            {
                var value = scan.Content != ScanContent.Values ? default
                    : ValueRow.ValueOf(IListsRows.MayBeCut(row, rowBytesMax) ? WholeRow(shard, key, snapshot) : row);
                rows.Add(new ScannedRow(key, ValueRow.RevisionOf(row), value)
                {
                    ExpiresIn = TimeLeft(expiry, LogTime.Max(shard.Time, shard.Now)),
                });
                (count, bytes) = (count + 1, bytes + key.Memory.Length + value.Length);
            }
        }

        return new Scanned(rows.DrainToImmutable(), count, null);
    }

    private static ReadOnlyMemory<byte> WholeRow(ListedShard shard, Key key, IStoreSnapshot snapshot) =>
        snapshot.TryGet(StoreKeys.Value(shard.Owned.ValuePrefix, key.Span), out var row)
            ? row
            : throw new InvariantException("a snapshot has the rows that it lists");

    /// <summary>The rows of all shards in the scan's order, expired ones included.</summary>
    private static IEnumerable<(ListedShard Shard, Key Key, ReadOnlyMemory<byte> Row)> Merged(
        Scan scan, ListedShard[] shards, int rowBytesMax, IStoreSnapshot snapshot)
    {
        // Few shards hold more than their share of the page plus two standard deviations. One more row shows where a
        // shard continues. With more shards than wanted rows, the first row of most shards is already beyond the page.
        var wanted = scan.Content == ScanContent.Count ? CountMax : scan.Limit;
        var share = (double)wanted / shards.Length;
        var rowsExpected = share < 1 ? 1 : Math.Min(wanted, (int)Math.Ceiling(share + (2 * Math.Sqrt(share)))) + 1;
        var cursors = Array.ConvertAll(shards, shard => RowsOf(shard.Owned.ValuePrefix).GetEnumerator());
        var heads = new PriorityQueue<int, Key>(shards.Length, scan.Descending ? Descending : Ascending);
        try
        {
            for (var place = 0; place < shards.Length; place++)
            {
                Advance(place);
            }

            while (heads.TryDequeue(out var place, out var key))
            {
                yield return (shards[place], key, cursors[place].Current.Value);
                Advance(place);
            }
        }
        finally
        {
            Array.ForEach(cursors, static cursor => cursor.Dispose());
        }

        void Advance(int place)
        {
            if (cursors[place].MoveNext())
            {
                heads.Enqueue(place, Key.Of(cursors[place].Current.Key[shards[place].Owned.ValuePrefix.Length..]));
            }
        }

        IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> RowsOf(byte[] prefix)
        {
            var (first, end) = Bounds(scan, prefix);
            return first.AsSpan().SequenceCompareTo(end) >= 0
                ? []
                : VisibleRanges(scan, prefix, first, end).SelectMany(range => IListsRows.List(
                    snapshot, new StoreRange(range.First, range.End), scan.Descending, rowBytesMax, rowsExpected));
        }
    }

    /// <summary>Returns a key's remaining TTL, or null if it has none. A key that is still listed has at least a
    /// millisecond left, so that a put accepts the TTL.</summary>
    public static TimeSpan? TimeLeft(LogTime? expiry, LogTime now) => expiry is { } at
        ? TimeSpan.FromMilliseconds(
            Math.Clamp(at.UnixMilliseconds - now.UnixMilliseconds, 1, (long)ExpiryBounds.Max.TotalMilliseconds))
        : null;

    /// <summary>Returns the scan's range as keys of the store. The first is inclusive and the end is
    /// exclusive.</summary>
    private static (byte[] First, byte[] End) Bounds(Scan scan, byte[] prefix)
    {
        var first = scan.Range.From is { } from ? StoreKeys.Value(prefix, from.Span) : prefix;
        var end = scan.Range.To is { } to ? StoreKeys.Value(prefix, to.Span) : StoreKeys.EndOf(prefix);
        if (scan.After is not { } after)
        {
            return (first, end);
        }

        // Appending a zero byte gives the smallest key after a given key.
        var stored = StoreKeys.Value(prefix, after.Span);
        return scan.Descending
            ? (first, Least(stored, end))
            : (Greatest([.. stored, 0], first), end);
    }

    private static byte[] Least(byte[] left, byte[] right) =>
        left.AsSpan().SequenceCompareTo(right) <= 0 ? left : right;

    private static byte[] Greatest(byte[] left, byte[] right) =>
        left.AsSpan().SequenceCompareTo(right) >= 0 ? left : right;
}
