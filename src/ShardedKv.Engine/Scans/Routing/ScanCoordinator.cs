using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Scans;

/// <summary>Asks each group for the keys of its shards, and merges the replies into one order.</summary>
/// <remarks>
/// <para>
/// Keys are spread over all shards by their hashes, so each part is asked for its share of the rows and some more. It
/// is asked only once, because a second reply would show it at another moment. If a part ends at a limit, its later
/// keys are unknown, so the answer ends there too.
/// </para>
/// <para>
/// A group that cannot answer for all its shards at once is asked for each shard instead. So are all groups below
/// <see cref="FeatureLevels.FewerSteps"/>, and in the listings of sizes and locks, which examine many rows per shard.
/// </para>
/// </remarks>
internal sealed class ScanCoordinator(Scan scan) : Coordinator
{
    /// <summary>A part may return at least this many bytes, however many shards there are.</summary>
    private const int ShardBytesMin = 64 * 1024;

    /// <summary>Caches the shards of each part of a scan over all shards. A scan concerns either one shard or all of
    /// them, so this grouping depends only on the configuration.</summary>
    private static readonly ConditionalWeakTable<Configuration, ShardAssignment[][]> ShardsOfGroups = [];

    private readonly Comparison<Key> order =
        scan.Descending ? static (a, b) => b.CompareTo(a) : static (a, b) => a.CompareTo(b);
    private readonly List<ShardAssignment[]> shardsOfParts = [];
    private readonly List<Scanned?> parts = [];
    private readonly List<ShardMark> marks = [];
    private int shardCount;
    private long count;
    private long heldBytes;
    private int missing;
    private KvReply? failed;
    private ClusterId? cluster;

    public override KvReply? Answer => failed ?? (missing > 0 ? null : Merged());

    /// <summary>Divides one shard, or all shards, into the parts that one request can read.</summary>
    public static IEnumerable<ShardAssignment[]> ByGroups(
        ImmutableArray<ShardAssignment> shards, Configuration configuration) =>
        shards.Length > 1
            ? ShardsOfGroups.GetValue(configuration, static all =>
                [.. all.Shards.GroupBy(shard => shard.Group).SelectMany(group => group.Chunk(ScanShard.ShardsMax))])
            : shards.Chunk(1);

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        var shards = RangeShards.Of(scan.Range, configuration, hashing);
        shardCount = shards.Length;
        var together = scan.View == ScanView.Keys ? ByGroups(shards, configuration) : shards.Chunk(1);
        return [.. together.Select(some => AddPart(some, scan.After))];
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        if (reply is WrongShard && shardsOfParts[part].Length > 1)
        {
            parts[part] = new Scanned([], 0, null);
            AskEachShard(part, scan.After);
            return null;
        }

        if (reply is not Scanned shown)
        {
            // The whole scan fails, because a page that lacks one shard's keys would look complete.
            failed ??= reply;
            return null;
        }

        parts[part] = shown;
        marks.AddRange(shown.Seen.Marks);
        if (reply.Mark is { } mark)
        {
            marks.Add(mark);
            cluster = mark.Cluster;
        }

        count += shown.Count;
        heldBytes += shown.Rows.Sum(BytesOf);
        if (heldBytes > Scan.HeldBytesMax)
        {
            DropRowsBeyondAnswer();
        }

        if (scan.Content != ScanContent.Count || shown.Next is not { } next)
        {
            missing--;
            return null;
        }

        if (shardsOfParts[part].Length == 1)
        {
            return RequestFor(shardsOfParts[part], next);
        }

        // A large count continues with one request for each shard, so that the shards count in parallel.
        AskEachShard(part, next);
        return null;
    }

    private void AskEachShard(int part, Key? after)
    {
        missing--;
        foreach (var shard in shardsOfParts[part])
        {
            var place = parts.Count;
            PendingParts.Enqueue((place, AddPart([shard], after)));
        }
    }

    private ScanShard AddPart(ShardAssignment[] shards, Key? after)
    {
        shardsOfParts.Add(shards);
        parts.Add(null);
        missing++;
        return RequestFor(shards, after);
    }

    private ScanShard RequestFor(ShardAssignment[] shards, Key? after)
    {
        var share = (double)scan.Limit * shards.Length / shardCount;

        // The margin is four standard deviations of a share, which only one part in some thousands exceeds.
        var limit = Math.Min(scan.Limit, (int)Math.Ceiling(share + (4 * (Math.Sqrt(share) + 1))));
        var bytesMax = Math.Max(ShardBytesMin, Scan.BytesMax / shardCount * shards.Length);
        var tier = scan.Tier.ForShards(shards.Select(shard => shard.Shard));
        return new ScanShard(scan with { Limit = limit, Tier = tier, After = after }, shards[0].Range, bytesMax)
        {
            Others = ImmutableCollectionsMarshal.AsImmutableArray(Array.ConvertAll(shards[1..], shard => shard.Range)),
        };
    }

    private static long BytesOf(ScannedRow row) => row.Key.Memory.Length + row.Value.Length;

    /// <summary>Bounds the memory of the replies held, by dropping the rows that cannot fit into the final
    /// page.</summary>
    private void DropRowsBeyondAnswer()
    {
        heldBytes = 0;
        Key last = default;
        var rows = parts.OfType<Scanned>().SelectMany(part => part.Rows);
        foreach (var row in rows.OrderBy(row => row.Key, Comparer<Key>.Create(order))
            .TakeWhile(_ => heldBytes < Scan.BytesMax))
        {
            (heldBytes, last) = (heldBytes + BytesOf(row), row.Key);
        }

        for (var part = 0; part < parts.Count; part++)
        {
            if (parts[part] is { Rows: [.., var end] } shown && order(end.Key, last) > 0)
            {
                parts[part] = shown with { Rows = shown.Rows.RemoveAll(row => order(row.Key, last) > 0), Next = last };
            }
        }
    }

    private Scanned Merged()
    {
        var seen = SessionToken.FromMarks(marks, cluster);
        if (scan.Content == ScanContent.Count)
        {
            return new Scanned([], count, null) { Seen = seen };
        }

        // The merged rows are complete only up to the first key at which a part stopped because of a limit.
        Key? known = null;
        foreach (var part in parts)
        {
            known = part!.Next is { } end && (known is not { } least || order(end, least) < 0) ? end : known;
        }

        var heads = new PriorityQueue<(int Part, int Row), Key>(Comparer<Key>.Create(order));
        for (var part = 0; part < parts.Count; part++)
        {
            if (parts[part]!.Rows is [var head, ..])
            {
                heads.Enqueue((part, 0), head.Key);
            }
        }

        var rows = ImmutableArray.CreateBuilder<ScannedRow>(Math.Min(scan.Limit, parts.Sum(part => part!.Rows.Length)));
        var bytes = 0;
        while (HasSpace() && heads.TryPeek(out var place, out var least)
            && (known is not { } last || order(least, last) <= 0))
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

        // If the page is not full, it has all rows that are known to be complete. There may be none, if a shard only
        // skipped expired keys. The next page then continues after those keys.
        var next = HasSpace() ? known : known is null && heads.Count == 0 ? null : rows[^1].Key;
        var taken = rows.Count;
        return new Scanned(rows.DrainToImmutable(), taken, next) { Seen = seen };

        bool HasSpace() => rows.Count < scan.Limit && bytes < Scan.BytesMax;
    }
}
