using System.Buffers;
using ShardedKv.Storage.Files;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>The result of one lookup of several keys in <see cref="KeySpace.Rows"/>. It holds native memory until it
/// is disposed of.</summary>
internal readonly unsafe ref struct RocksRowsFound
{
    /// <summary>A row there has less than 32 KiB, so one result holds at most 4 MiB.</summary>
    public const int KeysMax = 128;

    private readonly nint[] slices;

    /// <exception cref="StoreException">One of the keys could not be read.</exception>
    public RocksRowsFound(RocksDatabase database, RocksCall call, nint options, ReadOnlySpan<byte[]> keys)
    {
        slices = new nint[keys.Length];
        Span<nint> errors = stackalloc nint[keys.Length];
        Find(call, call.Connection.Family, options, keys, slices, errors);
        var firstError = nint.Zero;
        foreach (var error in errors)
        {
            if (firstError == 0)
            {
                firstError = error;
            }
            else
            {
                rocksdb_free(error);
            }
        }

        if (firstError != 0)
        {
            Dispose();
            database.Check(firstError);
        }
    }

    /// <param name="place">Of the key among those that were looked up.</param>
    /// <returns>False if it has no row.</returns>
    public bool TryGet(int place, out ReadOnlySpan<byte> stored)
    {
        stored = slices[place] == 0 ? default : new(rocksdb_pinnableslice_value(slices[place], out var length), (int)length);
        return slices[place] != 0;
    }

    public void Dispose()
    {
        foreach (var slice in slices)
        {
            if (slice != 0)
            {
                rocksdb_pinnableslice_destroy(slice);
            }
        }
    }

    private static void Find(
        RocksCall call, nint family, nint options, ReadOnlySpan<byte[]> keys, Span<nint> slices, Span<nint> errors)
    {
        var bytes = keys.Length;
        foreach (var key in keys)
        {
            bytes += key.Length;
        }

        var buffer = ArrayPool<byte>.Shared.Rent(bytes);
        Span<nint> starts = stackalloc nint[keys.Length];
        Span<nuint> lengths = stackalloc nuint[keys.Length];
        fixed (byte* stored = buffer)
        {
            for (var (place, at) = (0, 0); place < keys.Length; at += keys[place++].Length + 1)
            {
                buffer[at] = (byte)KeySpace.Rows;
                keys[place].CopyTo(buffer, at + 1);
                (starts[place], lengths[place]) = ((nint)(stored + at), (nuint)keys[place].Length + 1);
            }

            rocksdb_batched_multi_get_cf(
                call.Handle, options, family, (nuint)keys.Length, starts, lengths, slices, errors, isSorted: 0);
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }
}
