using System.Runtime.InteropServices;

namespace ShardedKv.Engine.Store;

/// <summary>Asks for the keys of a range that all begin with one prefix.</summary>
/// <param name="Prefix">A store caches keys by it, so no listing's prefix may begin with that of another.</param>
/// <param name="Range">It is not empty.</param>
/// <param name="KeysExpected">How many keys the caller will probably take. It may take more.</param>
internal readonly record struct KeyListing(byte[] Prefix, StoreRange Range, bool IsDescending, int KeysExpected);

/// <summary>Some of the last 16 bytes that keys can have.</summary>
internal sealed class KeyEndings(UInt128[] all)
{
    private readonly UInt128[] _all = all;

    public static UInt128 Of(ReadOnlySpan<byte> key) => MemoryMarshal.Read<UInt128>(key[^16..]);

    public bool Fit(ReadOnlySpan<byte> key) => key.Length >= 16 && _all.Contains(Of(key));

    public bool AreSame(KeyEndings other) =>
        MemoryMarshal.AsBytes(_all.AsSpan()).SequenceEqual(MemoryMarshal.AsBytes(other._all.AsSpan()));
}

/// <summary>Walks keys in order. It is valid as long as its snapshot is.</summary>
internal abstract class KeyCursor
{
    /// <summary>The key without its listing's prefix. The bytes never change.</summary>
    public ReadOnlyMemory<byte> Current { get; protected set; }

    /// <summary>Walks the keys of any snapshot, with a copy of each.</summary>
    public static KeyCursor OfRows(IStoreSnapshot snapshot, KeyListing listing) => new Listed(
        IListsRows.List(snapshot, listing.Range, listing.IsDescending, int.MaxValue, listing.KeysExpected)
            .GetEnumerator(),
        listing.Prefix.Length);

    public abstract bool MoveNext();

    /// <summary>Returns the key that is up to so many ahead. It may be a nearer one, and even the current one.
    /// </summary>
    public virtual ReadOnlyMemory<byte> Ahead(int count) => Current;

    /// <summary>Moves on by as many keys as it can without looking at each, which may be none.</summary>
    /// <param name="bound">The keys come before this one. Empty is no bound.</param>
    /// <param name="endings">Each key has one of these.</param>
    /// <returns>The number of keys, of which the last is now the current one.</returns>
    public virtual int Pass(int countMax, ReadOnlySpan<byte> bound, KeyEndings endings) => 0;

    private sealed class Listed(
        IEnumerator<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> rows, int prefixBytes) : KeyCursor
    {
        public override bool MoveNext()
        {
            var hasRow = rows.MoveNext();
            Current = hasRow ? rows.Current.Key[prefixBytes..] : default;
            return hasRow;
        }
    }
}
