namespace ShardedKv.Engine.Controller;

/// <summary>Says when a node lets the cluster's feature level rise. It comes from
/// <c>sharded-kv.raise-level-after</c>.</summary>
/// <param name="Delay">How long all nodes must have run a version that supports the level. Null if only an operator
/// raises the level.</param>
internal sealed record LevelPolicy(TimeSpan? Delay)
{
    public static readonly LevelPolicy Default = new(TimeSpan.FromDays(1));
}
