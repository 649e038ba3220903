using System.Buffers.Binary;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Bootstrap;

/// <summary>A cluster's ID ends with the time of its founding, so that two clusters agree on which is older.</summary>
/// <remarks>These are UUIDs of version 8. Earlier releases made random ones, which count as older than all of them.
/// Version 7 would begin with the time, and IDs of the same day would then look alike.</remarks>
internal static class ClusterAges
{
    private const int Version = 8;
    private const long TimeMask = (1L << 48) - 1;

    /// <param name="founded">Milliseconds since 1970.</param>
    public static ClusterId NewId(Guid random, long founded)
    {
        var bytes = random.ToByteArray(bigEndian: true);
        var tail = BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(8));
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(8), (tail & ~TimeMask) | (founded & TimeMask));
        bytes[6] = (byte)((Version << 4) | (bytes[6] & 0x0F));
        return new ClusterId(new Guid(bytes, bigEndian: true));
    }

    public static bool IsOlder(ClusterId cluster, ClusterId than) => FoundedAt(cluster) < FoundedAt(than);

    private static long FoundedAt(ClusterId cluster) => cluster.Value.Version == Version
        ? BinaryPrimitives.ReadInt64BigEndian(cluster.Value.ToByteArray(bigEndian: true).AsSpan(8)) & TimeMask
        : -1;
}
