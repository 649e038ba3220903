using System.Buffers.Binary;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Stores the creation time in the last 48 bits of a cluster's ID, so that two clusters agree on which is older.
/// </summary>
/// <remarks>These are UUIDs of version 8. Earlier releases made random ones, which count as older than all of them.
/// Version 7 would begin with the time, and IDs of the same day would then look alike.</remarks>
internal static class ClusterAges
{
    private const int Version = 8;
    private const long TimeMask = (1L << 48) - 1;
    private const long NewMillisecondsMax = 3_600_000;
    private const long ClockSlackMilliseconds = 60_000;

    /// <param name="founded">The creation time, in milliseconds since 1970.</param>
    public static ClusterId NewId(Guid random, long founded)
    {
        var bytes = random.ToByteArray(bigEndian: true);
        var tail = BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(8));
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(8), (tail & ~TimeMask) | (founded & TimeMask));
        bytes[6] = (byte)((Version << 4) | (bytes[6] & 0x0F));
        return new ClusterId(new Guid(bytes, bigEndian: true));
    }

    public static bool IsOlder(ClusterId cluster, ClusterId than) => FoundedAt(cluster) < FoundedAt(than);

    /// <summary>Returns whether the cluster was created within the last hour.</summary>
    /// <param name="now">Milliseconds since 1970.</param>
    public static bool IsNew(ClusterId cluster, long now) =>
        IsDated(cluster) && now - FoundedAt(cluster) is > -ClockSlackMilliseconds and < NewMillisecondsMax;

    /// <summary>
    /// Compares the ages of two clusters, each measured by its own clock. By the IDs alone, a new cluster whose clock
    /// is behind would appear to be the older one.
    /// </summary>
    /// <param name="itsNow">The time by the clock of <paramref name="cluster"/>, or null if it was not
    /// reported.</param>
    /// <param name="now">The time by the clock of <paramref name="than"/>. Both times are in milliseconds since
    /// 1970.</param>
    public static bool IsOlder(ClusterId cluster, long? itsNow, ClusterId than, long now)
    {
        if (!IsDated(cluster) || itsNow is null)
        {
            return IsOlder(cluster, than);
        }

        var lead = itsNow - FoundedAt(cluster) - (now - FoundedAt(than));
        return lead > (IsOlder(cluster, than) ? -ClockSlackMilliseconds : ClockSlackMilliseconds);
    }

    private static bool IsDated(ClusterId cluster) => cluster.Value.Version == Version;

    private static long FoundedAt(ClusterId cluster) => IsDated(cluster)
        ? BinaryPrimitives.ReadInt64BigEndian(cluster.Value.ToByteArray(bigEndian: true).AsSpan(8)) & TimeMask
        : -1;
}
