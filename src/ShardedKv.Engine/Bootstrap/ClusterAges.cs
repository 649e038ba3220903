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

    /// <summary>The cluster was founded within the last hour. Weaker evidence suffices to stop such a cluster.
    /// </summary>
    /// <param name="now">Milliseconds since 1970.</param>
    public static bool IsNew(ClusterId cluster, long now) =>
        IsDated(cluster) && now - FoundedAt(cluster) is > -ClockSlackMilliseconds and < NewMillisecondsMax;

    /// <summary>Whether this node's cluster must stop serving because of the other one.</summary>
    /// <remarks>The IDs alone would let a newcomer whose clock is behind pass for the older. So each cluster's age is
    /// also measured by its own clock. A cluster that an earlier release has founded never yields.</remarks>
    /// <param name="now">Milliseconds since 1970.</param>
    public static bool MustYield(ClusterId own, OtherCluster other, long now)
    {
        var isNew = IsNew(own, now);

        // A cluster that was given up and is started again must not stop the one that has taken its place.
        var wasOverlooked = other.IsMutual && !(other.RunsFor < now - FoundedAt(own) - ClockSlackMilliseconds);
        if (own == other.Id || !IsDated(own) || !(isNew || wasOverlooked))
        {
            return false;
        }

        if (!IsDated(other.Id) || other.TimeOfDay is not { } otherNow)
        {
            return IsOlder(other.Id, than: own);
        }

        var othersLead = otherNow - FoundedAt(other.Id) - (now - FoundedAt(own));
        return IsOlder(other.Id, than: own)
            ? othersLead > -ClockSlackMilliseconds
            : isNew && othersLead > ClockSlackMilliseconds;
    }

    private static bool IsDated(ClusterId cluster) => cluster.Value.Version == Version;

    private static long FoundedAt(ClusterId cluster) => IsDated(cluster)
        ? BinaryPrimitives.ReadInt64BigEndian(cluster.Value.ToByteArray(bigEndian: true).AsSpan(8)) & TimeMask
        : -1;
}
