using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Store;

/// <summary>Computes what a stored row adds to the size of its shard. Only users' keys count as rows. The bytes are
/// those of the stored keys and values, and include the parts of large values.</summary>
internal static class ShardSize
{
    /// <param name="valueBytes">Null if the key has no row.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static RangeSize Of(ReadOnlySpan<byte> storedKey, int? valueBytes) =>
        valueBytes is { } bytes && storedKey.Length > StoreKeys.ShardPrefixBytes && StoreKeys.IsValue(storedKey)
            ? new RangeSize(
                ReservedKeys.Contains(storedKey[(StoreKeys.ShardPrefixBytes + 1)..]) ? 0 : 1, storedKey.Length + bytes)
            : default;

    public static RangeSize Change(ReadOnlySpan<byte> storedKey, int? bytesBefore, int? bytesAfter)
    {
        var (before, after) = (Of(storedKey, bytesBefore), Of(storedKey, bytesAfter));
        return new RangeSize(after.Rows - before.Rows, after.Bytes - before.Bytes);
    }

    public static RangeSize Plus(this RangeSize size, RangeSize change) =>
        new(size.Rows + change.Rows, size.Bytes + change.Bytes);
}
