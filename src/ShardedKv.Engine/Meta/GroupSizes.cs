namespace ShardedKv.Engine.Meta;

/// <summary>Decides how many voters a group should have once the cluster has enough nodes.</summary>
internal static class GroupSizes
{
    /// <summary>The fewest voters with which a group survives the loss of one.</summary>
    public const int TolerantMin = 3;

    /// <summary>Returns the group's target number of voters. A group that drains have made smaller grows back to the
    /// size with which it was formed.</summary>
    /// <param name="replicasWanted">The replication factor, or 0 if the number of groups is fixed.</param>
    /// <param name="nodes">The number of nodes that can take a replica.</param>
    public static int Of(MetaState state, Placement placement, int replicasWanted, int nodes)
    {
        var formed = placement.Founders.Length;
        if (placement.Group == MetaState.MetaGroup && formed > TolerantMin)
        {
            // The meta group may have had many founders. An even number of voters survives no more losses than one
            // voter fewer.
            var possible = Math.Min(formed, nodes);
            formed = Math.Max(TolerantMin, possible % 2 == 0 ? possible - 1 : possible);
        }

        var recovered = state.Recovery?.Sizes.GetValueOrDefault(placement.Group) ?? 0;
        return Math.Max(Math.Max(replicasWanted, formed), recovered);
    }
}
