using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Replicas;

/// <summary>Counts the keys and bytes of a group's shards. It allows one caller at a time.</summary>
/// <remarks>A RocksDB store keeps these numbers. In a SQLite file they are counted, a few thousand rows at a time, and
/// again only after the shard has changed.</remarks>
internal sealed class ShardCounter(GroupStore store)
{
    private const int StepRowsMax = 4_096;

    /// <summary>If the store estimates at least this many rows for a shard, the estimate is used until the shard has
    /// been counted.</summary>
    private const int EstimatedRowsMin = 50_000;

    private readonly Dictionary<ShardId, Seen> _seen = [];
    private LogPosition? _keptAt;

    /// <summary>The size of each served shard. The rows are the users' keys, and the bytes include the parts of large
    /// values. Each change creates a new dictionary.</summary>
    public ImmutableSortedDictionary<ShardId, RangeSize> Sizes { get; private set; } =
        ImmutableSortedDictionary<ShardId, RangeSize>.Empty;

    /// <summary>Makes one pass over the served shards. Each element is one step of the work, and the store is not held
    /// between steps.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public IEnumerable<ShardId> Pass()
    {
        if (TryTakeKeptSizes())
        {
            yield break;
        }

        foreach (var seen in ChangedShards())
        {
            // Writes reach the file only with the next flush, so a count before that must be repeated.
            var isFlushed = store.Durable >= seen.At;
            var total = default(RangeSize);
            foreach (var (first, end, areUsersKeys) in RangesOf(seen.Status))
            {
                for (var next = first; next is not null;)
                {
                    (var part, next) = Count(next, end);
                    total = new RangeSize(total.Rows + (areUsersKeys ? part.Rows : 0), total.Bytes + part.Bytes);
                    yield return seen.Status.Shard;
                }
            }

            seen.IsCounted = isFlushed;
            Sizes = Sizes.SetItem(seen.Status.Shard, total);
        }
    }

    private bool TryTakeKeptSizes()
    {
        using var held = store.Hold();
        if (held.Snapshot.Applied == _keptAt)
        {
            return true;
        }

        if (held.Generation.Store.Sizes() is not { } kept)
        {
            return false;
        }

        var sizes = (held.Generation.Shards?.Status(held.Snapshot).Shards ?? [])
            .Where(shard => shard.State == ShardState.Serving)
            .ToImmutableSortedDictionary(shard => shard.Shard, shard => kept.Of(PrefixOf(shard)));
        Sizes = sizes.SequenceEqual(Sizes) ? Sizes : sizes;
        _seen.Clear();
        _keptAt = held.Snapshot.Applied;
        return true;
    }

    private List<Seen> ChangedShards()
    {
        using var held = store.Hold();
        var served = (held.Generation.Shards?.Status(held.Snapshot).Shards ?? [])
            .Where(shard => shard.State == ShardState.Serving)
            .ToDictionary(shard => shard.Shard);
        foreach (var gone in _seen.Keys.Where(shard => !served.ContainsKey(shard)).ToArray())
        {
            _seen.Remove(gone);
            Sizes = Sizes.Remove(gone);
        }

        foreach (var shard in served.Values.Where(shard => _seen.GetValueOrDefault(shard.Shard)?.Status != shard))
        {
            _seen[shard.Shard] = new Seen(shard, held.Snapshot.Applied.Index);
            var prefix = PrefixOf(shard);
            if (!Sizes.ContainsKey(shard.Shard)
                && held.Generation.Store.ApproximateSize(prefix, StoreKeys.EndOf(prefix)) is var estimate
                && estimate.Rows >= EstimatedRowsMin)
            {
                Sizes = Sizes.Add(shard.Shard, estimate);
            }
        }

        return [.. _seen.Values.Where(seen => !seen.IsCounted)];
    }

    private (RangeSize Size, byte[]? Next) Count(byte[] first, byte[] end)
    {
        using var held = store.Hold();
        return held.Generation.Store.Count(first, end, StepRowsMax);
    }

    private static byte[] PrefixOf(ShardStatus shard) =>
        StoreKeys.ValuePrefix(KeyspaceId.Default, shard.Shard, shard.Generation);

    private static (byte[] First, byte[] End, bool AreUsersKeys)[] RangesOf(ShardStatus shard)
    {
        var prefix = PrefixOf(shard);
        var reserved = StoreKeys.Value(prefix, ReservedKeys.Prefix);
        var after = StoreKeys.Value(prefix, ReservedKeys.Range.To!.Value.Span);
        return [(prefix, reserved, true), (reserved, after, false), (after, StoreKeys.EndOf(prefix), true)];
    }

    /// <param name="At">The store's applied index when the shard was first seen with this status.</param>
    private sealed record Seen(ShardStatus Status, LogIndex At)
    {
        public bool IsCounted { get; set; }
    }
}
