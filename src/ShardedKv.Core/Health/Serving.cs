using ShardedKv.Actors.Status;

namespace ShardedKv.Core.Health;

/// <summary>What a client would meet, read from a status. A shard's own state says only where it lies; without a leader its group answers nobody.</summary>
internal static class Serving
{
    /// <summary>A shard that is on its way between groups is served in a moment, unless it is frozen.</summary>
    public static bool IsServed(ClusterStatus status, ShardRow shard) =>
        shard is { State: not "Unknown", IsFrozen: false }
        && status.Groups.Any(group => group.Group == shard.Group && group.LeaderNode is not null);

    /// <summary>A line for each pair of groups between which shards are stuck.</summary>
    public static IEnumerable<string> Frozen(ClusterStatus status) => status.Shards.Where(shard => shard.IsFrozen)
        .GroupBy(shard => (shard.Copy?.From, To: shard.Group), shard => $"s{shard.Shard}")
        .Select(move => $"not served until the move {(move.Key.From is { } old ? $"from g{old} " : "")}"
            + $"to g{move.Key.To} ends: {string.Join(", ", move)}");

    public static int Count(ClusterStatus status) => status.Shards.Count(shard => IsServed(status, shard));

    /// <summary>There is a cluster, and each of its shards is served.</summary>
    public static bool IsWhole(ClusterStatus status) => status.Shards.Length > 0 && Count(status) == status.Shards.Length;

    /// <summary>Groups with fewer whole copies than replicas: a node is away, or another is still being sent the data. Who has a replica that is only moved is not among them, since the old
    /// one stays until the new one has everything. "g1 has 2 of 3 copies", in the order of their numbers.</summary>
    public static IEnumerable<string> Incomplete(ClusterStatus status) =>
        from @group in status.Groups
        let wanted = @group.Replicas.Count(replica => !replica.IsLeaving)
        let whole = @group.Replicas.Count(replica => replica.Role is "leader" or "follower" or "candidate"
            // Without a leader, a new replica has received nothing and does not know that it is a learner.
            && (replica.Applied is not null || @group.LeaderNode is not null))
        where whole < wanted
        let fetches = @group.Replicas.Where(replica => replica.Progress is not null)
            .Select(replica => $" ({replica.Node} has fetched {replica.Progress})")
        select $"g{@group.Group} has {whole} of {wanted} copies{string.Concat(fetches)}";
}
