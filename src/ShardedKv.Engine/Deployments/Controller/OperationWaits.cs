using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>Says what each pending operation waits for, in words that follow "waiting for".</summary>
/// <remarks>It judges by a status report instead of asking the controller, so it also works while the meta group has
/// no leader, or is led by an older version.</remarks>
internal sealed class OperationWaits
{
    /// <summary>A text names at most this many causes, and counts the others.</summary>
    private const int CausesMax = 3;

    private static readonly Cause NextStep = new(Urgency.Turn, "the next step of the meta group's leader");

    private readonly MetaState meta;
    private readonly ClusterStatus status;
    private readonly Dictionary<string, NodeRow> nodes;
    private readonly Dictionary<int, GroupRow> groups;

    /// <summary>
    /// The voting nodes that are neither draining nor given up by a recovery. They may get replicas if they are
    /// healthy.
    /// </summary>
    private readonly List<NodeName> staying;

    private OperationWaits(MetaState meta, ClusterStatus status)
    {
        (this.meta, this.status) = (meta, status);
        nodes = status.Nodes.DistinctBy(node => node.Name).ToDictionary(node => node.Name);
        groups = status.Groups.ToDictionary(group => group.Group);
        staying =
        [
            .. meta.VotingNodes.Values.Where(node => node.Incarnation != RecoveryRecord.NoDirectory)
                .Select(node => node.Name).Except(meta.Draining()),
        ];
    }

    /// <summary>Ranks the causes of a wait, most urgent first. Only the causes of the highest rank are named.</summary>
    private enum Urgency
    {
        Obstacle,
        Copy,
        Turn,
    }

    /// <param name="status">A report whose groups are those of <paramref name="meta"/>.</param>
    /// <returns>Null if no operation is pending.</returns>
    public static IReadOnlyList<OperationRow>? Of(MetaState meta, ClusterStatus status)
    {
        var pending = meta.Operations.Where(operation => operation.IsPending).ToList();
        if (pending.Count == 0)
        {
            return null;
        }

        var waits = new OperationWaits(meta, status);
        return pending.ConvertAll(operation =>
            new OperationRow(operation.Id.ToString(), OperationText.Of(operation.Body), Text(waits.Causes(operation))));
    }

    private static string Text(IEnumerable<Cause> causes)
    {
        var texts = causes.Append(NextStep).GroupBy(cause => cause.Urgency).MinBy(alike => alike.Key)!
            .Select(cause => cause.Text).Distinct().ToList();
        return string.Join(", and ", texts.Take(CausesMax))
            + (texts.Count > CausesMax ? $", and {texts.Count - CausesMax} more" : "");
    }

    private static string Size(long bytes) => bytes < 1 << 20 ? $"{bytes} bytes" : $"{bytes >> 20} MiB";

    private IEnumerable<Cause> Causes(Operation operation)
    {
        if (MissingLeader(MetaState.MetaGroup) is { } leader)
        {
            return [leader];
        }

        if (operation.Body is Drain drain)
        {
            return meta.Placements.Values
                .Where(placement => placement.Replicas.Any(replica => drain.Nodes.Contains(replica.Node)))
                .Select(placement => MissingLeader(placement.Group) ?? Replacement(placement));
        }

        if (meta.OldestPending() is { } earlier && earlier.Id != operation.Id)
        {
            return [new Cause(Urgency.Obstacle, $"an earlier operation ({OperationText.Of(earlier.Body)})")];
        }

        if (operation.Body is JoinAuto join && operation.Formed.Length < join.Groups)
        {
            return [MissingNodes(staying, join.Replicas, "enough nodes for a new group") ?? NextStep];
        }

        return meta.Planned is { } planned && meta.PlannedFor == operation.Id
            ? meta.LastConfiguration().Shards.Zip(planned.Shards).Where(shard => shard.First != shard.Second)
                .Select(shard => ShardCopy(shard.First, shard.Second.Group))
            : [];
    }

    private Cause Replacement(Placement placement)
    {
        var group = placement.Group;
        if (!placement.Replicas.Any(replica => replica.IsLeaving))
        {
            var mayShrink = placement.Replicas.Length > DrainRules.ReplicasNeeded(meta, placement)
                || ScaleIn.Next(meta, placement, replica => !IsDown(replica.Node.Value), _ => false) is not null;
            var free = staying.FindAll(node => !placement.Replicas.Any(replica =>
                replica.Node == node && replica.Incarnation == meta.Nodes[node].Incarnation));
            return (mayShrink ? null : MissingNodes(free, 1, $"a node to take a replica of {group}")) ?? NextStep;
        }

        var successor = groups[group.Value].Replicas.Where(replica => !replica.IsLeaving).MaxBy(row => row.Replica)!;
        if (successor.Role is "leader" or "follower" or "candidate")
        {
            return new Cause(Urgency.Copy, $"{group} to remove its old replica");
        }

        var copy = $"the copy of {group} to {successor.Node}";
        return Trouble(new NodeName(successor.Node)) is { } trouble
            ? new Cause(Urgency.Obstacle, $"{copy} ({trouble})")
            : new Cause(Urgency.Copy, successor.Behind is { } behind ? $"{copy} ({behind} log entries behind)" : copy);
    }

    private Cause ShardCopy(ShardAssignment shard, GroupId to)
    {
        if ((MissingLeader(shard.Group) ?? MissingLeader(to)) is { } leader)
        {
            return leader;
        }

        var copy = $"the copy of {shard.Shard} to {to}";
        if (groups.GetValueOrDefault(to.Value) is { RefusesWrites: true })
        {
            return new Cause(Urgency.Obstacle, $"{copy} (the disks of {to} are full)");
        }

        var row = status.Shards.FirstOrDefault(one => one.Shard == shard.Shard.Value);
        var total = row?.Bytes is { } bytes ? $" of about {Size(bytes)}" : "";
        return row?.Copy is { IsClose: true }
            ? NextStep
            : new Cause(Urgency.Copy, $"{copy} ({Size(row?.Copy?.Bytes ?? 0)}{total} so far)");
    }

    /// <returns>Null if the group has a leader that answers.</returns>
    private Cause? MissingLeader(GroupId group)
    {
        if (groups.GetValueOrDefault(group.Value) is not { } row || (row.LeaderNode is { } leader && !IsDown(leader)))
        {
            return null;
        }

        var down = row.Replicas.Select(replica => replica.Node).Distinct().Where(IsDown).Order(StringComparer.Ordinal)
            .Select(node => $"{node} is unreachable").ToList();
        return new Cause(
            Urgency.Obstacle, $"a leader of {group}" + (down.Count == 0 ? "" : $" ({string.Join(", ", down)})"));
    }

    /// <returns>Null if enough of the candidates are fit to take a replica.</returns>
    private Cause? MissingNodes(List<NodeName> candidates, int needed, string what)
    {
        var troubles = candidates.Select(Trouble).OfType<string>().ToList();
        var why = troubles.Count == 0 ? "add a node" : string.Join(", ", troubles);
        return candidates.Count - troubles.Count >= needed ? null : new Cause(Urgency.Obstacle, $"{what} ({why})");
    }

    /// <returns>Why the node cannot take a replica, or null if it can.</returns>
    private string? Trouble(NodeName node) => nodes.GetValueOrDefault(node.Value) switch
    {
        null or { Reachable: false } => $"{node} is unreachable",
        { IsStopping: true } => $"{node} is stopping",
        { IsDiskFull: true } => $"the disk of {node} is full",
        _ => null,
    };

    private bool IsDown(string node) => nodes.GetValueOrDefault(node) is not { Reachable: true };

    private sealed record Cause(Urgency Urgency, string Text);
}
