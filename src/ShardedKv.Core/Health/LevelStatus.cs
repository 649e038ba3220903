using ShardedKv.Actors.Status;
using ShardedKv.Core.Requests;
using static ShardedKv.Core.Health.HealthWords;

namespace ShardedKv.Core.Health;

/// <summary>Reads from a status whether the feature level waits, and whether it can rise.</summary>
internal static class LevelStatus
{
    public static string BelowOldest { get; } = $"the cluster is below feature level {FeatureLevels.Oldest}, where a "
        + "rolling upgrade does not work; the upgraded nodes' readiness says what to do";

    public static IEnumerable<HealthFinding> Findings(ClusterStatus status)
    {
        var nodes = Deciding(status).FindAll(node => node.Reachable);
        var level = nodes.Count == 0 ? 0 : nodes.Min(node => node.SupportedLevel ?? 0);
        if (status.IsRestoring || status.FeatureLevel < FeatureLevels.Oldest || !(level > status.FeatureLevel))
        {
            yield break;
        }

        var remedy = $"Until then the cluster stays at level {status.FeatureLevel}, and can go back to a release "
            + "that has that level. `skv raise-level` raises it now, for good.";
        nodes.RemoveAll(node => node.IsReadOnly);
        if (Deciding(status).FindAll(node => !node.Reachable) is [_, ..] absent)
        {
            yield return Finding(
                "level-waiting", Note,
                $"feature level {level} waits for {Names(absent)}, which may come back with an older version",
                "The wait goes on when every missing node is back, or has been replaced.");
        }
        else if (nodes.FindAll(node => node.HoldsLevel) is [_, ..] holding)
        {
            yield return Finding(
                "level-held", Note,
                $"feature level {level} waits for an operator, because sharded-kv.raise-level-after is off on "
                + Names(holding),
                remedy);
        }
        else if (nodes.Max(node => node.LevelWaitMs) is { } left)
        {
            yield return Finding(
                "level-waiting", Note,
                $"feature level {level} takes effect when all nodes have run for another {Time(left)}", remedy);
        }
    }

    /// <returns>Why the cluster cannot take this level; null if every node supports it, and none a higher one.
    /// </returns>
    public static string? Obstacle(ClusterStatus status, int level)
    {
        var nodes = Deciding(status);
        if (status.FeatureLevel is null)
        {
            return "the node that was asked has not joined a cluster yet";
        }

        if (status.FeatureLevel < FeatureLevels.Oldest)
        {
            return BelowOldest;
        }

        if (nodes.FindAll(node => node.SupportedLevel > level) is [_, ..] newer)
        {
            return $"the node that was asked runs an older version than {Names(newer)}; upgrade it first";
        }

        if (status.FeatureLevel >= level)
        {
            return null;
        }

        if (nodes.FindAll(node => !node.Reachable) is [_, ..] absent)
        {
            return $"there is no answer from {Names(absent)}, which may come back with an older version; start or "
                + "replace every missing node first";
        }

        return nodes.FindAll(node => !(node.SupportedLevel >= level)) is [_, ..] older
            ? $"the version on {Names(older)} does not support feature level {level}; upgrade all nodes first"
            : null;
    }

    /// <summary>No group depends on a read-only node that is away, so it does not hold the level back.</summary>
    private static List<NodeRow> Deciding(ClusterStatus status) =>
        [.. status.Nodes.Where(node => !node.IsDrained && (node.Reachable || !node.IsReadOnly))];
}
