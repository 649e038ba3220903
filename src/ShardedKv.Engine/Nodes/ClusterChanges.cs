using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>Decides what a node logs when other nodes go down or come back, and when groups change leaders.</summary>
/// <remarks>
/// Groups that change in the same way between two checks share a line. A check therefore gives at most one line for
/// each node and one for the groups without a leader, however many groups there are.
/// </remarks>
/// <param name="startWait">How long a node that was never heard may take to connect before it counts as down.</param>
internal sealed class ClusterChanges(TimeSpan startWait)
{
    /// <summary>A line names at most this many groups, and counts the others.</summary>
    public const int GroupsNamedMax = 20;

    /// <summary>
    /// How long a group may lack a leader before that is logged. An ordinary election takes less time, so only its
    /// result is logged.
    /// </summary>
    public static readonly TimeSpan ElectionWait = TimeSpan.FromSeconds(2);

    private readonly HashSet<NodeName> stopping = [];
    private Dictionary<NodeName, Seen<bool?>> nodes = [];
    private Dictionary<GroupId, Seen<NodeName?>> groups = [];

    /// <summary>
    /// Records whether a node has announced that it is stopping. An orderly stop is logged without a warning.
    /// </summary>
    public void RecordStopping(NodeName node, bool isStopping) =>
        _ = isStopping ? stopping.Add(node) : stopping.Remove(node);

    /// <summary>Returns a line for each node whose reachability has changed since it was last logged.</summary>
    /// <param name="peers">Every other node of the cluster, and whether this node is connected to it.</param>
    public IReadOnlyList<Line> CheckNodes(IReadOnlyDictionary<NodeName, bool> peers, MonotonicTime now)
    {
        var before = nodes;
        nodes = [];
        stopping.IntersectWith(peers.Keys);
        var lines = new List<Line>();
        var count = $"This node reaches {1 + peers.Count(peer => peer.Value)} of {1 + peers.Count} nodes, "
            + "including itself.";
        foreach (var (node, isUp) in peers.OrderBy(peer => peer.Key.Value, StringComparer.Ordinal))
        {
            var seen = before.GetValueOrDefault(node) ?? new Seen<bool?>(null, now);
            var mayStillConnect = seen.Logged is null && !isUp && !HasPassed(startWait, seen.Since, now);
            if (seen.Logged != isUp && !mayStillConnect)
            {
                var (state, isWarning) = (isUp, seen.Logged) switch
                {
                    (true, null) => ("is up", false),
                    (true, _) => ("is back", false),
                    _ when stopping.Contains(node) => ("has stopped", false),
                    _ => ("is down or unreachable", true),
                };
                lines.Add(new Line($"Node {node} {state}. {count}", isWarning));
                seen = seen with { Logged = isUp };
            }

            nodes[node] = seen;
        }

        return lines;
    }

    /// <summary>Returns lines for the groups whose leader has changed since it was last logged.</summary>
    /// <param name="leaders">The groups with a running replica here, each with its leader if that is known.</param>
    public IReadOnlyList<Line> CheckLeaders(IReadOnlyDictionary<GroupId, NodeName?> leaders, MonotonicTime now)
    {
        var before = groups;
        groups = [];
        var changed = new List<(GroupId Group, NodeName? Leader)>();
        foreach (var (group, leader) in leaders.OrderBy(pair => pair.Key))
        {
            // Since is the time of the first check that found no leader. It is null while the group has one.
            var seen = before.GetValueOrDefault(group) ?? new Seen<NodeName?>(Unlogged, null);
            seen = seen with { Since = leader is null ? seen.Since ?? now : null };
            var wait = seen.Logged == Unlogged ? startWait + ElectionWait : ElectionWait;
            if (seen.Logged != leader && (leader is not null || HasPassed(wait, seen.Since, now)))
            {
                changed.Add((group, leader));
                seen = seen with { Logged = leader };
            }

            groups[group] = seen;
        }

        return [.. changed.GroupBy(change => change.Leader, change => change.Group).Select(LineOf)];
    }

    /// <summary>Marks a group whose leader has not been logged yet. No node has this name.</summary>
    private static NodeName Unlogged => default;

    private static bool HasPassed(TimeSpan wait, MonotonicTime? since, MonotonicTime now) =>
        since is { } start && now.Milliseconds - start.Milliseconds >= wait.TotalMilliseconds;

    private static Line LineOf(IGrouping<NodeName?, GroupId> changed)
    {
        var count = changed.Count();
        var names = string.Join(", ", changed.Take(GroupsNamedMax))
            + (count > GroupsNamedMax ? $" and {count - GroupsNamedMax} more" : "");
        if (changed.Key is { } leader)
        {
            return new Line($"Node {leader} now leads {(count == 1 ? "group" : "groups")} {names}.", IsWarning: false);
        }

        var subject = count == 1 ? $"Group {names} has" : $"Groups {names} have";
        return new Line(
            $"{subject} no leader that this node can reach. A group needs a majority of its replicas.",
            IsWarning: true);
    }

    public sealed record Line(string Text, bool IsWarning);

    /// <param name="Logged">The state that was logged last.</param>
    private sealed record Seen<T>(T Logged, MonotonicTime? Since);
}
