using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>What a snapshot begins from, exchanged as one reference.</summary>
/// <param name="tables">Newest first: the active memtable, then the frozen ones, none of which is in <paramref name="view"/>.</param>
internal sealed class StoreState(Memtable[] tables, BaseView view, ViewCache cache, KeptTable? kept = null)
{
    public Memtable[] Tables { get; } = tables;

    public BaseView View { get; } = view;

    public ViewCache Cache { get; } = cache;

    /// <summary>The table that the view ends with. Null before the first flush.</summary>
    public KeptTable? Kept { get; } = kept;

    public Memtable Active => Tables[0];

    public int FrozenCount => Tables.Length - 1;

    /// <summary>The frozen table that is flushed next. Only when there is one.</summary>
    public Memtable Oldest => Tables[^1];

    /// <summary>The newest version of a key at or below a sequence.</summary>
    /// <returns>Null if only the disk can tell.</returns>
    public MemtableVersion? FindInMemory(ReadOnlySpan<byte> key, long sequence) =>
        FindInMemory(key, KeyHash.Of(key), sequence);

    /// <inheritdoc cref="FindInMemory(ReadOnlySpan{byte}, long)"/>
    public MemtableVersion? FindInMemory(ReadOnlySpan<byte> key, int hash, long sequence)
    {
        foreach (var table in Tables)
        {
            if (table.Find(key, hash, sequence) is { } version)
            {
                return version;
            }
        }

        return View.Deleted.Containing(key) is null
            ? Kept?.Find(key, hash, sequence)
            : MemtableVersion.InDeletedRange;
    }

    public StoreState WithActive(Memtable added) => new([added, .. Tables], View, Cache, Kept);

    public StoreState WithoutOldest(BaseView newer, ViewCache ofNewer) =>
        new(Tables[..^1], newer, ofNewer, new KeptTable(Oldest));

    public StoreState WithView(BaseView newer) => new(Tables, newer, Cache, Kept);
}
