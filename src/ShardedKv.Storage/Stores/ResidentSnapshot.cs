using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>A snapshot that never waits for the disk. It reads the memtables and the caches, and notes when a row
/// is in none of them.</summary>
/// <remarks>Each thread reuses one object, so a snapshot must be disposed on the thread that took it, before that
/// thread takes another.</remarks>
internal sealed class ResidentSnapshot : IResidentSnapshot
{
    [ThreadStatic]
    private static ResidentSnapshot? ofThread;

    private StoreState? state;
    private int rowBytesMax;
    private bool lendsRows;

    public LogPosition Applied { get; private set; }

    public bool IsIncomplete { get; private set; }

    /// <param name="rowBytesMax">A longer row counts as one that is not in memory.</param>
    /// <param name="lendsRows">Rows are read with <see cref="MemtableVersion.Lend"/>.</param>
    public static ResidentSnapshot Of(StoreState state, int rowBytesMax, bool lendsRows)
    {
        var snapshot = ofThread ??= new();
        Invariant.Holds(snapshot.state is null, "a thread has one resident snapshot at a time");
        (snapshot.state, snapshot.rowBytesMax) = (state, rowBytesMax);
        (snapshot.Applied, snapshot.IsIncomplete, snapshot.lendsRows) = (state.Active.Applied, false, lendsRows);
        return snapshot;
    }

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        ObjectDisposedException.ThrowIf(state is null, this);
        var hash = KeyHash.Of(key);
        if (state.FindInMemory(key, hash, Applied.Index.Value) is { } version)
        {
            IsIncomplete |= version.Length > rowBytesMax;
            var read = lendsRows ? version.Lend() : version.Read();
            value = read.GetValueOrDefault();
            return read.HasValue;
        }

        if (state.Cache.RowOf(key, hash) is { } cached)
        {
            value = cached;
            IsIncomplete |= value.Length > rowBytesMax;
            return true;
        }

        IsIncomplete |= !state.View.TryGetCached(key, rowBytesMax, out var stored);
        if (stored is not null)
        {
            state.Cache.Offer(key, hash, stored);
        }

        value = stored;
        return stored is not null;
    }

    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
    {
        IsIncomplete = true;
        return [];
    }

    public void Dispose() => state = null;
}
