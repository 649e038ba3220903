using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Collections;

/// <summary>Pairs one snapshot of a group's store with the served shards that a lookup reads from it.</summary>
internal sealed class IndexSource(ListedShard[] shards, IStoreSnapshot snapshot, KnownCoverages coverages)
{
    private readonly int[] _numbers = Array.ConvertAll(shards, static shard => shard.Owned.Shard.Value);

    public ListedShard[] Shards => shards;

    /// <summary>The shards in which transactions have locked keys.</summary>
    public ListedShard[] WithLocks { get; } = Array.FindAll(shards, static shard => shard.HasLocks);

    public IStoreSnapshot Snapshot => snapshot;

    public KnownCoverages Coverages => coverages;

    /// <summary>What the index rows of these shards end with.</summary>
    public KeyEndings Owners => field ??= new(Array.ConvertAll(shards, static shard =>
    {
        Span<byte> ending = stackalloc byte[IndexOwner.Bytes];
        shard.Owned.IndexOwner.WriteToRow(ending);
        return KeyEndings.Of(ending);
    }));

    public bool Has(ShardId shard) => _numbers.Contains(shard.Value);

    /// <returns>Null if none of these shards has the key.</returns>
    public OwnedShard? ShardOf(RoutingKey key) => Array.Find(shards, shard => shard.Owned.Range.Contains(key))?.Owned;

    /// <returns>The shard that owns the index row. It is null if the row belongs to none of these shards, or to another
    /// copy of one of them.</returns>
    public OwnedShard? OwnerOf(ReadOnlySpan<byte> row)
    {
        var owner = IndexOwner.OfRow(row);
        var place = _numbers.AsSpan().IndexOf(owner.Shard.Value);
        return place >= 0 && shards[place].Owned.IndexOwner == owner ? shards[place].Owned : null;
    }

    /// <summary>Walks a condition's index rows in order, including those for which <see cref="OwnerOf"/> is null. Each
    /// key is a place and an owner.</summary>
    /// <param name="start">As <see cref="IndexRows.StartOf"/>.</param>
    /// <param name="after">The rows begin after this place.</param>
    public KeyCursor Rows(byte[] start, IndexCondition condition, bool descending, Key? after, int rowsExpected)
    {
        var rest = after is not { } place ? null
            : descending ? FieldRanges.Of([], place.Span.ToArray())
            : FieldRanges.Of([.. place.Span, 0xFF], null);
        return condition.Parts is [var only]
            ? RowsOf(only)
            : new MergedKeys<KeyCursor>([.. condition.Parts.Select(RowsOf)], descending);

        KeyCursor RowsOf(IndexPart part) => RangeKeys.Of(
            snapshot, [.. start, .. IndexPlace.StartOfIndex(part.Index)],
            rest is null ? part.Fields : part.Fields.Intersect(rest), descending, rowsExpected);
    }

    /// <summary>Reads the row of a value that has an index row in a served shard.</summary>
    /// <param name="values">What the keys of the collection's values begin with.</param>
    /// <param name="id">As <see cref="IndexPlace.EncodedIdOf"/>.</param>
    public ReadOnlyMemory<byte> ValueRowOf(OwnedShard shard, Key values, ReadOnlySpan<byte> id)
    {
        Span<byte> stored = stackalloc byte[shard.ValuePrefix.Length + values.Span.Length + id.Length];
        shard.ValuePrefix.CopyTo(stored);
        values.Span.CopyTo(stored[shard.ValuePrefix.Length..]);
        IndexPlace.DecodeId(id, stored[^id.Length..]);
        Invariant.Holds(
            IListsRows.TryGetPopular(snapshot, stored, out var row), "an index row of a served shard has its value");
        return row;
    }
}
