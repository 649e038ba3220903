using System.Collections.Immutable;

namespace ShardedKv.Core.Configurations;

/// <summary>One numbered configuration: which group had which shard.</summary>
/// <param name="Epoch">Of the controller that published it.</param>
/// <param name="Groups">Those that have a shard in it, in the order of their numbers.</param>
internal sealed record QueryDocument(
    long Number, long Epoch, ImmutableArray<ShardDocument> Shards, ImmutableArray<GroupDocument> Groups);

/// <param name="Nodes">Where its replicas are now, the preferred leader's first; none when it is gone.</param>
internal sealed record GroupDocument(int Group, ImmutableArray<string> Nodes);
