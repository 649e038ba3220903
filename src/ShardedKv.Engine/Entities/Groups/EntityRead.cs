using System.Buffers.Binary;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Entities;

/// <summary>Answers <see cref="RecoverEntity"/> from one snapshot of a group's store.</summary>
/// <param name="partition">With the prefix of the shard's values.</param>
internal readonly struct EntityRead(EntityQuery query, PartitionLayout partition, IStoreSnapshot snapshot)
{
    /// <summary>A search by time ends after so many snapshots, or so many bytes of them. The caller goes on from there.
    /// </summary>
    private const int SnapshotsSeenMax = 200;

    private const int SnapshotBytesSeenMax = 4 << 20;

    /// <param name="revision">The shard's.</param>
    public EntityState Read(Revision revision)
    {
        // An entity without a head has no other rows either, so a new one costs a single lookup.
        if (!snapshot.TryGet(partition.Head(query.Id.Span), out var row)
            || EntityHead.Decode(ValueRow.ValueIn(row.Span)) is not { } head)
        {
            return new EntityState(null, revision) { From = 1, IsComplete = true };
        }

        var (newest, isMatch) = query.Snapshots is { } bounds ? NewestSnapshot(bounds) : default;
        var state = new EntityState(head, revision) { Snapshot = newest };
        if (newest is not null && !isMatch)
        {
            return state;
        }

        var from = Math.Max(1, newest is { Number: < long.MaxValue and var number } ? number + 1 : query.From);
        var (events, isComplete) = from > head.Highest ? ([], true) : EventsFrom(from, head.Highest);
        return state with { From = from, Events = events, IsComplete = isComplete };
    }

    private static EntityRow RowOf(KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> stored) => new(
        BinaryPrimitives.ReadInt64BigEndian(stored.Key.Span[^sizeof(long)..]),
        ValueRow.ValueOf(stored.Value));

    private (EntityRow? Row, bool IsMatch) NewestSnapshot(SnapshotBounds bounds)
    {
        if (bounds.LastNumber < Math.Max(0, bounds.FirstNumber))
        {
            return default;
        }

        // A zero byte after a key gives the least key behind it.
        var range = new StoreRange(
            partition.Snapshot(query.Id.Span, Math.Max(0, bounds.FirstNumber)),
            [.. partition.Snapshot(query.Id.Span, bounds.LastNumber), 0]);
        var (seen, bytes) = (0, 0L);
        foreach (var stored in IListsRows.List(snapshot, range, descending: true, int.MaxValue, rowsExpected: 1))
        {
            // The caller reports a row that it cannot read.
            var row = RowOf(stored);
            var isMatch = StoredRows.TimeOf(row.Value) is not { } time || bounds.HasTime(time);
            if (isMatch || ++seen == SnapshotsSeenMax || (bytes += row.Value.Length) >= SnapshotBytesSeenMax)
            {
                return (row, isMatch);
            }
        }

        return default;
    }

    private (EntityRow[] Rows, bool IsComplete) EventsFrom(long from, long highest)
    {
        if (from > query.To)
        {
            return ([], false);
        }

        // A row's key has its last number, so the row with the last wanted event may lie beyond that number.
        var last = Math.Min(highest, query.To);
        var expected = (int)Math.Min(EntityState.RowsMax, last - from + 1);
        var range = new StoreRange(
            partition.Events(query.Id.Span, from), [.. partition.Events(query.Id.Span, highest), 0]);
        var (rows, bytes) = (new List<EntityRow>(Math.Min(expected, 64)), 0);
        foreach (var stored in IListsRows.List(snapshot, range, descending: false, int.MaxValue, expected))
        {
            var row = RowOf(stored);
            rows.Add(row);
            if (row.Number >= last || rows.Count == EntityState.RowsMax
                || (bytes += row.Value.Length) >= EntityState.EventBytesMax)
            {
                return ([.. rows], row.Number >= highest);
            }
        }

        return ([.. rows], true);
    }
}
