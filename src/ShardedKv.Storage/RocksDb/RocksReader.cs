using System.Runtime.CompilerServices;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Reads a database as it was when this was created. Any number of threads may read at once.</summary>
internal sealed unsafe class RocksReader : IDisposable
{
    private const int PageBytesMax = 256 * 1024;
    private const int StackKeyBytesMax = 512;
    private const int SkippedForGapMax = 256;

    // A page of so many rows belongs to a long scan, whose blocks would push those of single reads out of the cache.
    private const int UncachedRowsMin = 256;

    private readonly RocksDatabase database;
    private readonly RocksSnapshot snapshot;

    public RocksReader(RocksDatabase database)
    {
        this.database = database;
        snapshot = database.CreateSnapshot();
    }

    /// <returns>False to stop.</returns>
    private delegate bool RowVisitor(RocksCall call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored);

    /// <exception cref="StoreException">The row is missing or damaged, or a newer version wrote it.</exception>
    public RocksState ReadState()
    {
        using var call = database.EnterToRead();
        return ReadState(database.Path, call.Connection, snapshot.Options);
    }

    /// <summary>As <see cref="ReadState()"/>, from a connection that nobody else uses yet.</summary>
    public static RocksState ReadState(string path, RocksConnection connection)
    {
        var options = rocksdb_readoptions_create();
        try
        {
            return ReadState(path, connection, options);
        }
        finally
        {
            rocksdb_readoptions_destroy(options);
        }
    }

    /// <returns>A copy of the value, or null.</returns>
    public byte[]? Get(ReadOnlySpan<byte> key, bool fillsCache = true)
    {
        using var call = database.EnterToRead();
        var options = fillsCache ? snapshot.Options : snapshot.PassingOptions;
        using var row = Find(call.Connection, options, KeySpace.Rows, key, out var error);
        database.Check(error);
        return row.Exists ? Value(call, key, row.Bytes, int.MaxValue) : null;
    }

    public bool Has(ReadOnlySpan<byte> key)
    {
        using var call = database.EnterToRead();
        using var row = Find(call, KeySpace.Rows, key);
        return row.Exists;
    }

    /// <inheritdoc cref="Stores.BaseView.TryGetCached"/>
    public bool TryGetCached(ReadOnlySpan<byte> key, int bytesMax, out byte[]? value)
    {
        value = null;
        if (!database.TryEnter(RocksMode.Read, out var entered))
        {
            return false;
        }

        using var call = entered;
        using var row = Find(call.Connection, snapshot.CacheOnlyOptions, KeySpace.Rows, key, out var error);
        if (error != 0)
        {
            rocksdb_free(error);
            return false;
        }

        if (!row.Exists)
        {
            return true;
        }

        var known = RocksRows.Read(database.Path, key, row.Bytes, out var valueBytes);
        value = valueBytes <= Math.Min(bytesMax, known.Length) ? known.ToArray() : null;
        return value is not null;
    }

    /// <summary>As <see cref="Get"/> for each key. Most of a lookup's time goes into reaching each file's bloom filter,
    /// and here many keys share that.</summary>
    /// <param name="found">Must not read from the store.</param>
    public void GetEach(ReadOnlySpan<byte[]> keys, RowFound found)
    {
        using var call = database.EnterToRead();
        for (var first = 0; first < keys.Length; first += RocksRowsFound.KeysMax)
        {
            var some = keys.Slice(first, Math.Min(RocksRowsFound.KeysMax, keys.Length - first));
            using var rows = new RocksRowsFound(database, call, snapshot.Options, some);
            for (var place = 0; place < some.Length; place++)
            {
                if (rows.TryGet(place, out var stored))
                {
                    var known = RocksRows.Read(database.Path, some[place], stored, out var valueBytes);
                    var value = known.Length == valueBytes ? known : Value(call, some[place], stored, int.MaxValue);
                    found(some[place], value);
                }
            }
        }
    }

    /// <summary>Returns the key of the first row from <paramref name="key"/> on, or the end of all keys.</summary>
    /// <returns>The given key if many deletions are in the way, or after a failure, which a lookup then meets too.
    /// </returns>
    public byte[] FirstFrom(byte[] key) => FirstFrom(KeySpace.Rows, key);

    /// <inheritdoc cref="FirstFrom(byte[])"/>
    public byte[] FirstFrom(KeySpace space, byte[] key)
    {
        using var call = database.EnterToRead();
        var (options, stored, error) = (snapshot.CreateOptions(), RocksRows.Key(space, key), nint.Zero);
        rocksdb_readoptions_set_fill_cache(options, 0);
        rocksdb_readoptions_set_max_skippable_internal_keys(options, SkippedForGapMax);
        var iterator = rocksdb_create_iterator(call.Handle, options);
        try
        {
            rocksdb_iter_seek(iterator, stored, (nuint)stored.Length);
            rocksdb_iter_get_error(iterator, ref error);
            var found = rocksdb_iter_valid(iterator) != 0
                ? new ReadOnlySpan<byte>(rocksdb_iter_key(iterator, out var length), (int)length)
                : [];
            return error != 0 ? key : found.StartsWith((byte)space) ? [.. found[1..]] : StoreKeys.End;
        }
        finally
        {
            rocksdb_free(error);
            rocksdb_iter_destroy(iterator);
            rocksdb_readoptions_destroy(options);
        }
    }

    /// <summary>Asks the bloom filters. False is certain.</summary>
    public bool MayHaveLarge(ReadOnlySpan<byte> key)
    {
        using var call = database.EnterToRead();
        var stored = RocksRows.Key(KeySpace.Large, key);
        return rocksdb_key_may_exist(call.Handle, snapshot.Options, stored, (nuint)stored.Length, 0, 0, 0, 0, 0) != 0;
    }

    /// <summary>Adds copies of the first or the last rows of [first, end), bounded in bytes too.</summary>
    /// <param name="valueBytesMax">A longer value is cut to its head.</param>
    /// <param name="watch">Knows ranges without rows, and learns more of them. Null reads the whole range.</param>
    /// <returns>Whether there may be more rows.</returns>
    public bool ReadPage(
        ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, bool descending, int rowsMax,
        List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax, DeletionWatch? watch = null)
    {
        var (bytes, fillsCache, known) = (0L, rowsMax < UncachedRowsMin, watch?.Known ?? KeyRanges.None);
        var bound = descending ? first : end;
        while (first.SequenceCompareTo(end) < 0 && (descending ? known.Below(end) : known.AtOrAfter(first)) is { } empty
            && end.SequenceCompareTo(empty.First) > 0 && first.SequenceCompareTo(empty.End) < 0)
        {
            if (Visit(descending ? empty.End : first, descending ? end : empty.First, descending, fillsCache, Add))
            {
                return true;
            }

            watch?.PassedKnownRange();
            first = descending ? first : empty.End;
            end = descending ? empty.First : end;
        }

        if (Visit(first, end, descending, fillsCache, Add))
        {
            return true;
        }

        watch?.ReachedBound(bound);
        return false;

        bool Add(RocksCall call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
        {
            var value = Value(call, key, stored, valueBytesMax);
            rows.Add(new(key.ToArray(), value));
            watch?.ReachedRow(rows[^1].Key);
            bytes += key.Length + Math.Max(value.Length, stored.Length);
            return rows.Count < rowsMax && bytes < PageBytesMax;
        }
    }

    /// <summary>Shows the rows of [first, end) in key order, without copying any but the large values.</summary>
    /// <returns>False if the receiver has stopped.</returns>
    public bool Visit(byte[] first, byte[] end, RowSeen seen)
    {
        return !Visit(first, end, descending: false, fillsCache: false, Show);

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        bool Show(RocksCall call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
        {
            var known = RocksRows.Read(database.Path, key, stored, out var valueBytes);
            return seen(key, known.Length == valueBytes ? known : Value(call, key, stored, int.MaxValue));
        }
    }

    /// <summary>Counts the first rows of [first, end), without reading large values.</summary>
    /// <returns>Their size, and the key at which to go on; null when the range has ended.</returns>
    public (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        var (size, next) = (default(RangeSize), default(byte[]));
        Visit(first, end, descending: false, fillsCache: false, (_, key, stored) =>
        {
            RocksRows.Read(database.Path, key, stored, out var valueBytes);
            size = new RangeSize(size.Rows + 1, size.Bytes + key.Length + valueBytes);
            next = size.Rows < rowsMax ? null : [.. key, 0];
            return next is null;
        });
        return (size, next);
    }

    /// <summary>No read may be under way or follow.</summary>
    public void Dispose() => database.Release(snapshot);

    private static RocksState ReadState(string path, RocksConnection connection, nint options)
    {
        using var row = Find(connection, options, KeySpace.State, [], out var error);
        RocksFailures.ThrowIfSet(path, error);
        return row.Exists
            ? RocksState.Decode(path, row.Bytes)
            : throw StoreException.Damaged(path, "The applied position is missing");
    }

    private byte[] Value(RocksCall call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, int valueBytesMax)
    {
        var known = RocksRows.Read(database.Path, key, stored, out var valueBytes);
        var wanted = valueBytes <= valueBytesMax ? valueBytes : Math.Min(valueBytesMax, IListsRows.HeadBytes);
        if (wanted <= known.Length)
        {
            return known[..wanted].ToArray();
        }

        using var large = Find(call, KeySpace.Large, key);
        var value = large.Exists ? StoredRow.Verified(database.Path, key, large.Bytes) : default;
        return value.Length == valueBytes
            ? value[..wanted].ToArray()
            : throw StoreException.Damaged(database.Path, $"The value of key {Convert.ToHexString(key)} is missing");
    }

    private FoundRow Find(RocksCall call, KeySpace space, ReadOnlySpan<byte> key)
    {
        var row = Find(call.Connection, snapshot.Options, space, key, out var error);
        database.Check(error);
        return row;
    }

    private static FoundRow Find(
        RocksConnection connection, nint options, KeySpace space, ReadOnlySpan<byte> key, out nint error)
    {
        var stored = key.Length < StackKeyBytesMax ? stackalloc byte[key.Length + 1] : new byte[key.Length + 1];
        stored[0] = (byte)space;
        key.CopyTo(stored[1..]);
        error = nint.Zero;
        return new FoundRow(rocksdb_get_pinned(connection.Handle, options, stored, (nuint)stored.Length, ref error));
    }

    /// <returns>Whether the visitor stopped before the range's end.</returns>
    private bool Visit(
        ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, bool descending, bool fillsCache, RowVisitor visitor)
    {
        if (first.SequenceCompareTo(end) >= 0)
        {
            return false;
        }

        using var call = database.EnterToRead();
        fixed (byte* lower = RocksRows.Key(KeySpace.Rows, first), upper = RocksRows.Key(KeySpace.Rows, end))
        {
            var bounded = snapshot.CreateOptions();
            rocksdb_readoptions_set_fill_cache(bounded, fillsCache ? (byte)1 : (byte)0);
            rocksdb_readoptions_set_iterate_lower_bound(bounded, lower, (nuint)first.Length + 1);
            rocksdb_readoptions_set_iterate_upper_bound(bounded, upper, (nuint)end.Length + 1);
            var iterator = rocksdb_create_iterator(call.Handle, bounded);
            try
            {
                return Walk(call, iterator, descending, visitor);
            }
            finally
            {
                rocksdb_iter_destroy(iterator);
                rocksdb_readoptions_destroy(bounded);
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool Walk(RocksCall call, nint iterator, bool descending, RowVisitor visitor)
    {
        Action<nint> begin = descending ? rocksdb_iter_seek_to_last : rocksdb_iter_seek_to_first;
        begin(iterator);
        while (rocksdb_iter_valid(iterator) != 0)
        {
            var key = new ReadOnlySpan<byte>(rocksdb_iter_key(iterator, out var keyLength), (int)keyLength);
            var stored = new ReadOnlySpan<byte>(rocksdb_iter_value(iterator, out var length), (int)length);
            if (!visitor(call, key[1..], stored))
            {
                return true;
            }

            if (descending)
            {
                rocksdb_iter_prev(iterator);
            }
            else
            {
                rocksdb_iter_next(iterator);
            }
        }

        // An iterator also ends when it meets damage.
        var error = nint.Zero;
        rocksdb_iter_get_error(iterator, ref error);
        database.Check(error);
        return false;
    }

    private readonly struct FoundRow(nint slice) : IDisposable
    {
        public bool Exists => slice != 0;

        public ReadOnlySpan<byte> Bytes => new(rocksdb_pinnableslice_value(slice, out var length), (int)length);

        public void Dispose()
        {
            if (Exists)
            {
                rocksdb_pinnableslice_destroy(slice);
            }
        }
    }
}
