using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Scans;

namespace ShardedKv.Engine.Collections;

/// <summary>Asks each group for its matches of a lookup, and merges the replies into one order.</summary>
/// <remarks>
/// <para>Each group is asked for its share of the page and some more, as in <see cref="ScanCoordinator"/>. For an
/// offset the groups send only places. The answer then says how many of them were passed, and the client asks again
/// from there. A count goes on in each group until it has ended there.</para>
/// <para>A group that cannot answer for all its shards at once is asked for each shard instead.</para>
/// </remarks>
/// <param name="isScan">The client has sent a <see cref="LookupRange"/>, so the groups may know only that form.</param>
internal sealed class LookupCoordinator(Lookup lookup, bool isScan) : Coordinator
{
    private readonly List<(ShardAssignment[] Shards, Key? After)> _parts = [];
    private readonly List<LookedUp> _replies = [];
    private readonly List<ShardMark> _marks = [];
    private int _shardCount;
    private int _missing;
    private KvReply? _failed;
    private ClusterId? _cluster;

    public override bool IsScan { get; } = !lookup.IsShort;

    public override KvReply? Answer => _failed
        ?? (_missing > 0 ? null : isScan ? LookupRange.ToScanned(lookup, Merged()) : Merged());

    /// <summary>Only one shard can pass the offset by itself, because a group's part may have to be split.</summary>
    private bool ListsPlaces => lookup is { Offset: > 0, Content: not ScanContent.Count } && _shardCount > 1;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        var shards = RangeShards.Of(lookup.Keys.Values, configuration, hashing);
        _shardCount = shards.Length;
        return [.. ScanCoordinator.ByGroups(shards, configuration).Select(some => AddPart(some, lookup.After))];
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        var (shards, after) = _parts[part];
        if (reply is WrongShard && shards.Length > 1)
        {
            _missing--;
            Array.ForEach(shards, shard => PendingParts.Enqueue((_parts.Count, AddPart([shard], after))));
            return null;
        }

        if ((isScan ? LookupRange.ToLookedUp(lookup, reply) : reply) is not LookedUp page)
        {
            // The whole lookup fails, because a page that lacks one shard's values would look complete.
            _failed ??= reply;
            return null;
        }

        _replies.Add(page);
        _marks.AddRange(page.Seen.Marks);
        if (reply.Mark is { } mark)
        {
            _marks.Add(mark);
            _cluster = mark.Cluster;
        }

        if (lookup.Content == ScanContent.Count && page.Next is { } next)
        {
            _parts[part] = (shards, next);
            return RequestFor(shards, next);
        }

        _missing--;
        return null;
    }

    private KvRequest AddPart(ShardAssignment[] shards, Key? after)
    {
        _parts.Add((shards, after));
        _missing++;
        return RequestFor(shards, after);
    }

    private KvRequest RequestFor(ShardAssignment[] shards, Key? after)
    {
        // Each row of a page costs a read of its value, so its margin is one standard deviation, and that of places
        // four.
        var wanted = ListsPlaces ? lookup.Offset : lookup.Limit;
        var share = (double)wanted * shards.Length / _shardCount;
        var margin = (ListsPlaces ? 4 : 1) * (Math.Sqrt(share) + 1);
        var part = lookup with
        {
            After = after,
            Limit = (int)Math.Min(Math.Min(wanted, Scan.LimitMax), Math.Ceiling(share + margin)),
            Tier = lookup.Tier.ForShards(shards.Select(shard => shard.Shard)),
        };
        var request = new LookupShards(
            ListsPlaces ? part with { Offset = 0, Content = ScanContent.Keys } : part,
            [.. shards.Select(shard => shard.Range)],
            lookup.BytesMax / _shardCount * shards.Length);
        return isScan ? request.AsScan() : request;
    }

    private LookedUp Merged()
    {
        // The rows are complete only up to the first place at which a part has stopped.
        var order = Comparer<Key>.Create(
            (one, other) => lookup.Query.IsDescending ? other.CompareTo(one) : one.CompareTo(other));
        var stops = _replies.Select(reply => reply.Next).OfType<Key>().ToList();
        var known = stops is [] || lookup.Content == ScanContent.Count ? default(Key?) : stops.Min(order);
        var rows = _replies.SelectMany(reply => reply.Rows).Where(row => lookup.Query.IsBetween(row.Key, null, known))
            .OrderBy(row => row.Key, order).ToList();
        var taken = (int)Math.Min(rows.Count, ListsPlaces ? lookup.Offset : lookup.Limit);
        var next = taken < rows.Count ? rows[taken - 1].Key : known;
        return new(
            ListsPlaces ? [] : [.. rows[..taken]], ListsPlaces ? taken : _replies.Sum(reply => reply.Skipped), next)
        {
            Uncovered = [.. _replies.SelectMany(reply => reply.Uncovered)],
            Seen = SessionToken.FromMarks(_marks, _cluster),
        };
    }
}
