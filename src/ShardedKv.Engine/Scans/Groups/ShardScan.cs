using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Scans;

/// <summary>Shows the keys of one shard in their order.</summary>
internal static class ShardScan
{
    /// <summary>Keys that are counted at once: some tens of milliseconds. A shard that has more is counted in several parts, and not as of one moment.</summary>
    public const int CountMax = 20_000;

    /// <summary>Hidden keys that are passed over at once. After thousands have expired together a part can end with them, and show none.</summary>
    public const int HiddenMax = 4_096;

    /// <param name="valuePrefix">Of the shard's rows.</param>
    /// <param name="time">The shard's in the snapshot. A key that has expired by it is hidden; one that only a clock calls expired is shown yet (<see cref="ExpiryRules"/>).</param>
    /// <param name="now">The shard's time by the replica's clock. The time left is counted from it.</param>
    /// <returns>Its <see cref="Scanned.Next"/> is there whenever a bound has ended it. And whether keys are hidden.</returns>
    public static (Scanned Shown, bool Hides) Read(
        ScanShard request, byte[] valuePrefix, LogTime time, LogTime now, IStoreSnapshot snapshot)
    {
        var scan = request.Scan;
        var (first, end) = Bounds(scan, valuePrefix);
        if (first.AsSpan().SequenceCompareTo(end) >= 0)
        {
            return (new Scanned([], 0, null), false);
        }

        var hidden = 0;
        Key? last = null;
        var shown = scan.Content == ScanContent.Count
            ? Count(Visible(), valuePrefix.Length)
            : Rows(Visible(), request, valuePrefix.Length, LogTime.Max(time, now));
        return (last is null ? shown : shown with { Next = last }, hidden > 0);

        IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Visible()
        {
            foreach (var row in Shown(scan, valuePrefix, first, end).SelectMany(range => snapshot.Scan(range.First, range.End, scan.Descending, scan.Content == ScanContent.Values ? int.MaxValue : ValueRow.HeaderBytesMax)))
            {
                if (!(ValueRow.ExpiryOf(row.Value) <= time))
                {
                    yield return row;
                }
                else if (++hidden == HiddenMax)
                {
                    last = Key.Of(row.Key[valuePrefix.Length..].ToArray());
                    yield break;
                }
            }
        }
    }

    /// <summary>The revision that the answer is marked with.</summary>
    /// <remarks>A watch goes on behind it, so it is the one that is shown: the next may be a write of any key. Only a scan in a session is told the next where it hides keys, as a
    /// get is, so that no replica shows them to that session again (<see cref="ExpiryRules"/>).</remarks>
    public static Revision Seen(Scan scan, Revision shown, bool hides) => hides && scan.Tier is ReadTier.SessionTier ? shown.Next() : shown;

    /// <summary>Whether a transaction has locked a key of the range.</summary>
    public static bool HasLocks(Scan scan, byte[] lockPrefix, IStoreSnapshot snapshot)
    {
        var (first, end) = Bounds(scan, lockPrefix);
        return first.AsSpan().SequenceCompareTo(end) < 0 && snapshot.Scan(first, end).Any();
    }

    /// <summary>The stored rows of an ascending scan, whole.</summary>
    public static IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Stored(
        Scan scan, byte[] prefix, IStoreSnapshot snapshot)
    {
        var (first, end) = Bounds(scan, prefix);
        return first.AsSpan().SequenceCompareTo(end) >= 0
            ? []
            : Shown(scan, prefix, first, end).SelectMany(range => snapshot.Scan(range.First, range.End));
    }

    /// <summary>The range without the store's own keys, which only those see who ask for them.</summary>
    private static IEnumerable<(byte[] First, byte[] End)> Shown(Scan scan, byte[] prefix, byte[] first, byte[] end)
    {
        if (scan.Range.From is { } from && ReservedKeys.Contains(from.Span))
        {
            return [(first, end)];
        }

        var (reserved, behind) = (StoreKeys.Value(prefix, ReservedKeys.Prefix), StoreKeys.Value(prefix, ReservedKeys.Range.To!.Value.Span));
        var ranges = new[] { (First: first, End: Least(end, reserved)), (First: Greatest(first, behind), End: end) }.Where(range => range.First.AsSpan().SequenceCompareTo(range.End) < 0);
        return scan.Descending ? ranges.Reverse() : ranges;
    }

    private static Scanned Count(IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> rows, int prefix)
    {
        var count = 0;
        foreach (var (key, _) in rows)
        {
            if (++count == CountMax)
            {
                return new Scanned([], count, Key.Of(key[prefix..].ToArray()));
            }
        }

        return new Scanned([], count, null);
    }

    private static Scanned Rows(
        IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> rows,
        ScanShard request,
        int prefix,
        LogTime now)
    {
        var scan = request.Scan;
        var shown = ImmutableArray.CreateBuilder<ScannedRow>();
        var bytes = 0;
        foreach (var (key, row) in rows)
        {
            if (shown.Count == scan.Limit || (shown.Count > 0 && bytes >= request.BytesMax))
            {
                return new Scanned(shown.ToImmutable(), shown.Count, shown[^1].Key);
            }

            var value = scan.Content == ScanContent.Values ? ValueRow.ValueOf(row) : default;
            shown.Add(new ScannedRow(Key.Of(key[prefix..]), ValueRow.RevisionOf(row), value)
            {
                ExpiresIn = TimeLeft(ValueRow.ExpiryOf(row), now),
            });
            bytes += key.Length - prefix + value.Length;
        }

        return new Scanned(shown.ToImmutable(), shown.Count, null);
    }

    /// <summary>A key that is still shown has at least a millisecond left, so that a put accepts the time.</summary>
    public static TimeSpan? TimeLeft(LogTime? expiry, LogTime now) => expiry is { } at
        ? TimeSpan.FromMilliseconds(
            Math.Clamp(at.UnixMilliseconds - now.UnixMilliseconds, 1, (long)ExpiryBounds.Max.TotalMilliseconds))
        : null;

    /// <summary>Stored keys, the second one outside.</summary>
    private static (byte[] First, byte[] End) Bounds(Scan scan, byte[] prefix)
    {
        var first = scan.Range.From is { } from ? StoreKeys.Value(prefix, from.Span) : prefix;
        var end = scan.Range.To is { } to ? StoreKeys.Value(prefix, to.Span) : StoreKeys.EndOf(prefix);
        if (scan.After is not { } after)
        {
            return (first, end);
        }

        // No key lies between one and the same with a zero behind it.
        var stored = StoreKeys.Value(prefix, after.Span);
        return scan.Descending
            ? (first, Least(stored, end))
            : (Greatest([.. stored, 0], first), end);
    }

    private static byte[] Least(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right) <= 0 ? left : right;

    private static byte[] Greatest(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right) >= 0 ? left : right;
}
