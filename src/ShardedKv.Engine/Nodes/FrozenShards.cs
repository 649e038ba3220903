using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Detects shards that are stuck between two groups, as opposed to those in a hand-off of normal length.
/// </summary>
internal sealed class FrozenShards
{
    /// <summary>
    /// A shard counts as stuck after this long. Requests wait out a shorter hand-off well within their default
    /// deadline.
    /// </summary>
    private static readonly TimeSpan HandOffMax = TimeSpan.FromSeconds(5);

    private Dictionary<int, (GroupId Group, MonotonicTime Since)> _owners = [];
    private ConfigNumber _number;
    private MonotonicTime _now;

    /// <summary>Call on each tick, with the newest configuration.</summary>
    public void Update(Configuration configuration, MonotonicTime now)
    {
        _now = now;
        if (configuration.Number != _number)
        {
            var before = _owners;
            _number = configuration.Number;
            _owners = configuration.Shards.ToDictionary(
                shard => shard.Shard.Value,
                shard => before.TryGetValue(shard.Shard.Value, out var owner) && owner.Group == shard.Group
                    ? owner
                    : (shard.Group, now));
        }
    }

    /// <summary>Returns the status with the stuck shards marked as frozen.</summary>
    public ClusterStatus Mark(ClusterStatus status) => status with
    {
        Shards = [.. status.Shards.Select(shard => IsFrozen(status, shard) ? shard with { IsFrozen = true } : shard)],
    };

    private bool IsFrozen(ClusterStatus status, ShardRow shard) => IsBetweenGroups(status, shard)
        && _owners.TryGetValue(shard.Shard, out var owner) && owner.Group.Value == shard.Group
        && _now.Milliseconds - owner.Since.Milliseconds >= HandOffMax.TotalMilliseconds;

    private static bool IsBetweenGroups(ClusterStatus status, ShardRow shard) => shard.State == "Staging"
        || (shard.State == "Absent" && status.Groups.Any(group => group.Frozen.Contains(shard.Shard)));
}
