using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Scans;

/// <summary>Merges what shards show into one order.</summary>
/// <remarks>Keys are spread over all shards by their hashes, so each is asked for its share of the rows and some more, once: asked again, it would be shown at two moments. Where one ends
/// for a bound, nobody knows what comes behind, and the answer ends there, too.</remarks>
internal sealed class ScanCoordinator(Scan scan) : Coordinator
{
    /// <summary>Even if there are many shards.</summary>
    private const int ShardBytesMin = 64 * 1024;

    private readonly Comparison<Key> order = scan.Descending ? static (a, b) => b.CompareTo(a) : static (a, b) => a.CompareTo(b);
    private ScanShard[] asked = [];
    private Scanned?[] parts = [];
    private long count;
    private long held;
    private int missing;
    private KvReply? failed;
    private SessionToken seen = SessionToken.Empty;

    public override KvReply? Answer => failed ?? (missing > 0 ? null : Merged());

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        var shards = RangeShards.Of(scan.Range, configuration, hashing);
        parts = new Scanned?[shards.Length];
        missing = parts.Length;
        var share = (double)scan.Limit / parts.Length;

        // Four times the deviation of a share: one shard in some thousands has more.
        var limit = parts.Length == 1 ? scan.Limit : Math.Min(scan.Limit, (int)Math.Ceiling(share + (4 * Math.Sqrt(share)) + 4));
        var bytesMax = Math.Max(ShardBytesMin, Scan.BytesMax / parts.Length);
        return asked = [.. shards.Select(shard =>
            new ScanShard(scan with { Limit = limit, Tier = scan.Tier.ForShard(shard.Shard) }, shard.Range, bytesMax))];
    }

    public override KvRequest? Take(int part, KvReply reply)
    {
        if (reply is not Scanned shown)
        {
            // A scan without one shard's keys would pass for a whole one.
            failed ??= reply;
            return null;
        }

        parts[part] = shown;
        seen = seen.With(reply.Mark);
        count += shown.Count;
        held += shown.Rows.Sum(BytesOf);
        if (held > Scan.HeldBytesMax)
        {
            DropRowsBeyondAnswer();
        }

        if (scan.Content == ScanContent.Count && shown.Next is { } next)
        {
            return asked[part].After(next);
        }

        missing--;
        return null;
    }

    private static long BytesOf(ScannedRow row) => row.Key.Memory.Length + row.Value.Length;

    private void DropRowsBeyondAnswer()
    {
        held = 0;
        Key last = default;
        var rows = parts.OfType<Scanned>().SelectMany(part => part.Rows);
        foreach (var row in rows.OrderBy(row => row.Key, Comparer<Key>.Create(order)).TakeWhile(_ => held < Scan.BytesMax))
        {
            (held, last) = (held + BytesOf(row), row.Key);
        }

        for (var part = 0; part < parts.Length; part++)
        {
            if (parts[part] is { Rows: [.., var end] } shown && order(end.Key, last) > 0)
            {
                parts[part] = shown with { Rows = shown.Rows.RemoveAll(row => order(row.Key, last) > 0), Next = last };
            }
        }
    }

    private Scanned Merged()
    {
        if (scan.Content == ScanContent.Count)
        {
            return new Scanned([], count, null) { Seen = seen };
        }

        // What is known of all shards reaches to the first place where one of them has ended for a bound.
        Key? known = null;
        foreach (var part in parts)
        {
            known = part!.Next is { } end && (known is not { } least || order(end, least) < 0) ? end : known;
        }

        var heads = new PriorityQueue<(int Part, int Row), Key>(Comparer<Key>.Create(order));
        for (var part = 0; part < parts.Length; part++)
        {
            if (parts[part]!.Rows is [var head, ..])
            {
                heads.Enqueue((part, 0), head.Key);
            }
        }

        var rows = ImmutableArray.CreateBuilder<ScannedRow>();
        var bytes = 0;
        while (HasRoom() && heads.TryPeek(out var place, out var least) && (known is not { } last || order(least, last) <= 0))
        {
            var shown = parts[place.Part]!.Rows;
            var row = shown[place.Row];
            rows.Add(row);
            bytes += row.Key.Memory.Length + row.Value.Length;
            if (++place.Row < shown.Length)
            {
                heads.DequeueEnqueue(place, shown[place.Row].Key);
            }
            else
            {
                heads.Dequeue();
            }
        }

        // With room left, all that is known is shown. That may be nothing, where a shard has passed over hidden keys only: the next answer goes on behind them.
        var next = HasRoom() ? known : known is null && heads.Count == 0 ? null : rows[^1].Key;
        var taken = rows.Count;
        return new Scanned(rows.DrainToImmutable(), taken, next) { Seen = seen };

        bool HasRoom() => rows.Count < scan.Limit && bytes < Scan.BytesMax;
    }
}
