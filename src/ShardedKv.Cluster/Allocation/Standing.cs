namespace ShardedKv.Cluster.Allocation;

/// <summary>Of a member.</summary>
internal enum Standing
{
    /// <summary>It joins.</summary>
    Coming,

    Staying,

    /// <summary>It is unreachable: it comes back, or is downed.</summary>
    Away,

    /// <summary>It leaves, or was downed.</summary>
    Going,
}
