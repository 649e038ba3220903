using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// The watches that wait at a node, indexed by key range, by shard and by due time. Neither a change nor a tick looks
/// at a watch that it does not concern.
/// </summary>
internal sealed class WaitingWatches<TClient>
{
    private static readonly Comparer<WaitingWatch<TClient>> ByDueTime = Comparer<WaitingWatch<TClient>>.Create(
        static (a, b) => (a.DueAt, a.Number).CompareTo((b.DueAt, b.Number)));

    private readonly RangeIndex<WaitingWatch<TClient>> _byRange = new();
    private readonly SortedSet<WaitingWatch<TClient>> _byDueTime = new(ByDueTime);
    private readonly Dictionary<ShardId, HashSet<WaitingWatch<TClient>>> _ofOneShard = [];
    private readonly HashSet<WaitingWatch<TClient>> _ofAllShards = [];
    private readonly Dictionary<KvRequest, WaitingWatch<TClient>> _byRequest = new(ReferenceEqualityComparer.Instance);
    private long _listed;

    public int Count => _byDueTime.Count;

    /// <summary>How often a change or a tick has examined a watch. It measures the work done.</summary>
    public long Visits => _listed + _byRange.Visits;

    public void Add(WaitingWatch<TClient> watch)
    {
        _byRange.Add(watch.Range, watch.Number, watch);
        _byDueTime.Add(watch);
        _byRequest.TryAdd(watch.Request.Request, watch);
        SetOf(watch).Add(watch);
    }

    public bool Contains(WaitingWatch<TClient> watch) => SetOf(watch).Contains(watch);

    public void Remove(WaitingWatch<TClient> watch)
    {
        if (!SetOf(watch).Remove(watch))
        {
            return;
        }

        _byRange.Remove(watch.Range, watch.Number);
        _byDueTime.Remove(watch);
        if (Find(watch.Request.Request) == watch)
        {
            _byRequest.Remove(watch.Request.Request);
        }
    }

    public void Reschedule(WaitingWatch<TClient> watch, long dueAt)
    {
        _byDueTime.Remove(watch);
        watch.DueAt = dueAt;
        _byDueTime.Add(watch);
    }

    /// <returns>The watch whose request is this very object, or null if it no longer waits.</returns>
    public WaitingWatch<TClient>? Find(KvRequest request) => _byRequest.GetValueOrDefault(request);

    /// <returns>The watch that has been due longest; null when none is due.</returns>
    public WaitingWatch<TClient>? FirstDue(MonotonicTime now)
    {
        _listed += Math.Min(1, Count);
        return _byDueTime.Min is { } first && first.DueAt <= now.Milliseconds ? first : null;
    }

    public bool AnyOf(ShardId shard) => _ofAllShards.Count > 0 || _ofOneShard.GetValueOrDefault(shard)?.Count > 0;

    /// <returns>The watches that cover the shard, in order of arrival.</returns>
    public WaitingWatch<TClient>[] Of(ShardId shard) =>
        Listed(_ofAllShards.Concat(_ofOneShard.GetValueOrDefault(shard) ?? []));

    /// <returns>All watches, in order of arrival.</returns>
    public WaitingWatch<TClient>[] All() => Listed(_byDueTime);

    /// <param name="changes">New changes of one shard, in revision order.</param>
    /// <returns>Each watch that wants some of the changes, together with those changes. A watch that wants all of them
    /// gets the original array.</returns>
    public List<(WaitingWatch<TClient> Watch, ImmutableArray<KeyChange> Changes)> Match(
        ImmutableArray<KeyChange> changes)
    {
        // Until a watch skips a change, its matches are only counted. A thousand watches of all keys copy nothing.
        var matches = new Dictionary<WaitingWatch<TClient>, (int Leading, List<KeyChange>? Others)>();
        var found = new List<WaitingWatch<TClient>>();
        foreach (var (place, change) in changes.Index())
        {
            found.Clear();
            _byRange.Find(change.Key, found);
            foreach (var watch in found)
            {
                if (watch.IsHeldBack || watch.Behind.ContainsKey(change.At.Shard) || !watch.Wants(change))
                {
                    continue;
                }

                ref var match = ref CollectionsMarshal.GetValueRefOrAddDefault(matches, watch, out _);
                if (match.Leading == place)
                {
                    match.Leading++;
                }
                else
                {
                    (match.Others ??= []).Add(change);
                }
            }
        }

        return [.. matches.OrderBy(match => match.Key.Number).Select(match => (match.Key, Picked(match.Value)))];

        ImmutableArray<KeyChange> Picked((int Leading, List<KeyChange>? Others) match) =>
            match.Leading == changes.Length ? changes : [.. changes.Take(match.Leading), .. match.Others ?? []];
    }

    private WaitingWatch<TClient>[] Listed(IEnumerable<WaitingWatch<TClient>> watches)
    {
        WaitingWatch<TClient>[] listed = [.. watches.OrderBy(watch => watch.Number)];
        _listed += listed.Length;
        return listed;
    }

    private HashSet<WaitingWatch<TClient>> SetOf(WaitingWatch<TClient> watch) => watch.Shards is [var only]
        ? CollectionsMarshal.GetValueRefOrAddDefault(_ofOneShard, only.Shard, out _) ??= []
        : _ofAllShards;
}
