using ShardedKv.Raft;
using Row = System.Collections.Generic.KeyValuePair<System.ReadOnlyMemory<byte>, System.ReadOnlyMemory<byte>>;

namespace ShardedKv.Engine.Store;

/// <summary>A store that keeps its writes in memory, on top of a snapshot that it never changes. It allows applying log
/// entries that may never be committed.</summary>
/// <remarks>It is its own snapshot. Other threads may therefore read it only after the last write.</remarks>
/// <param name="below">The underlying snapshot, which the caller must dispose.</param>
internal sealed class OverlayStore(IStoreSnapshot below) : IOrderedStore, IStoreSnapshot
{
    private readonly SortedSet<byte[]> _keys = new(StoreKeyComparer.Instance);
    private readonly Dictionary<byte[], ReadOnlyMemory<byte>?> _writes = new(StoreKeyComparer.Instance);
    private readonly List<StoreRange> _deleted = [];

    public LogPosition Applied { get; private set; } = below.Applied;

    public LogPosition Durable => below.Applied;

    public IStoreSnapshot Snapshot() => this;

    public void Write(StoreBatch batch)
    {
        foreach (var range in batch.DeletedRanges)
        {
            _deleted.Add(range);
            KeysIn(range.First, range.End).ToList().ForEach(key => _writes[key] = null);
        }

        foreach (var (key, value) in batch)
        {
            _keys.Add(key);
            _writes[key] = value;
        }

        Applied = batch.Applied;
    }

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        if (!_writes.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var written))
        {
            return !IsInDeletedRange(key) && below.TryGet(key, out value);
        }

        value = written.GetValueOrDefault();
        return written is not null;
    }

    public IEnumerable<Row> Scan(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
    {
        using var written = KeysIn(first.ToArray(), end.ToArray()).GetEnumerator();
        using var stored = below.Scan(first, end).Where(row => !IsInDeletedRange(row.Key.Span)).GetEnumerator();
        for (var (hasWritten, hasStored) = (written.MoveNext(), stored.MoveNext()); hasWritten || hasStored;)
        {
            var order = !hasStored ? -1 : !hasWritten ? 1 : written.Current.SequenceCompareTo(stored.Current.Key.Span);
            if (order > 0)
            {
                yield return stored.Current;
            }
            else if (_writes[written.Current] is { } value)
            {
                yield return new(written.Current, value);
            }

            hasWritten = order > 0 ? hasWritten : written.MoveNext();
            hasStored = order < 0 ? hasStored : stored.MoveNext();
        }
    }

    public RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) =>
        Scan(first, end).Aggregate(
            default(RangeSize), (size, row) => new(size.Rows + 1, size.Bytes + row.Key.Length + row.Value.Length));

    public void Dispose()
    {
    }

    private IEnumerable<byte[]> KeysIn(byte[] first, byte[] end) => first.SequenceCompareTo(end) >= 0
        ? []
        : _keys.GetViewBetween(first, end).Where(key => !key.SequenceEqual(end));

    private bool IsInDeletedRange(ReadOnlySpan<byte> key)
    {
        foreach (var range in _deleted)
        {
            if (range.Contains(key))
            {
                return true;
            }
        }

        return false;
    }
}
