using Akka.Actor;
using Akka.Util;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cluster.Allocation;

/// <summary>A member of Akka.Cluster as a place for entities.</summary>
/// <param name="MayHost">It has the role that entities are for.</param>
/// <param name="Version">Of the application.</param>
/// <param name="Shards">Those that its region has; null: no region is registered.</param>
internal sealed record EntityNode(Address Address, bool MayHost, Standing Standing, AppVersion Version, IReadOnlyCollection<ShardId>? Shards)
{
    public bool Hosts => MayHost && Standing == Standing.Staying && Shards is not null;
}
