using System.Buffers.Binary;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>A cluster's ID ends with the time of its founding, so that two clusters agree on which is older.</summary>
/// <remarks>These are UUIDs of version 8. Earlier releases made random ones, which count as older than all of them.
/// Version 7 would begin with the time, and IDs of the same day would then look alike.</remarks>
internal static class ClusterAges
{
    private const int Version = 8;
    private const long TimeMask = (1L << 48) - 1;
    private const long NewMillisecondsMax = 3_600_000;
    private const long ClockSlackMilliseconds = 60_000;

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

    /// <summary>The cluster was founded within the last hour.</summary>
    /// <param name="now">Milliseconds since 1970.</param>
    public static bool IsNew(ClusterId cluster, long now) =>
        IsDated(cluster) && now - FoundedAt(cluster) is > -ClockSlackMilliseconds and < NewMillisecondsMax;

    /// <summary>The IDs alone would let a newcomer whose clock is behind pass for the older. So each cluster's age is
    /// also measured by its own clock.</summary>
    /// <param name="itsNow">By the clock of <paramref name="cluster"/>; null if it does not say.</param>
    /// <param name="now">By the clock of <paramref name="than"/>. Both are milliseconds since 1970.</param>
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
