using ShardedKv.Core.Groups;

namespace ShardedKv.Engine.Controller;

/// <summary>When a node lets the cluster's feature level rise, as <c>sharded-kv.raise-level-after</c> says.</summary>
/// <param name="Delay">How long all nodes must have run with a level first. Null if only an operator raises it.</param>
/// <param name="LastImmediate">The levels up to this one do not wait.</param>
internal sealed record LevelPolicy(TimeSpan? Delay, int LastImmediate = 0)
{
    public static readonly LevelPolicy Default = new(TimeSpan.FromDays(1), FeatureLevels.LastImmediate);
}
