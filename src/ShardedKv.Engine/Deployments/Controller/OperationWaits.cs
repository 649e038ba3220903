using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Status;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>Says what each pending operation waits for, in words that follow "waiting for".</summary>
/// <remarks>It judges by a status report instead of asking the controller, so it also works while the meta group has
/// no leader.</remarks>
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
    /// <param name="copyRate">The bytes per second at which all nodes together are copying shards.</param>
    /// <param name="fetchRate">The same for snapshots.</param>
    /// <returns>Null if no operation is pending.</returns>
    public static IReadOnlyList<OperationRow>? Of(
        MetaState meta, ClusterStatus status, double? copyRate = null, double? fetchRate = null)
    {
        var pending = meta.Operations.Where(operation => operation.IsPending).ToList();
        if (pending.Count == 0)
        {
            return null;
        }

        var waits = new OperationWaits(meta, status);
        return pending.ConvertAll(operation => new OperationRow(
            operation.Id.ToString(),
            OperationText.Of(operation.Body),
            Text(waits.Causes(operation), ProgressOf(operation))));

        string? ProgressOf(Operation operation) =>
            operation.Body is Drain drain ? waits.Progress(drain, fetchRate) : waits.Progress(operation, copyRate);
    }

    /// <param name="progress">How far the whole operation is. It is left out if an obstacle holds that up.</param>
    private static string Text(IEnumerable<Cause> causes, string? progress)
    {
        var named = causes.Append(NextStep).GroupBy(cause => cause.Urgency).MinBy(alike => alike.Key)!;
        var texts = named.Select(cause => cause.Text).Distinct().ToList();
        return string.Join(", and ", texts.Take(CausesMax))
            + (texts.Count > CausesMax ? $", and {texts.Count - CausesMax} more" : "")
            + (progress is null || named.Key == Urgency.Obstacle ? "" : $": {progress}");
    }

    /// <summary>Adds up the shards that the operation moves, including those whose copies have not begun.</summary>
    private string? Progress(Operation operation, double? rate)
    {
        var moved = Moves(operation).Select(move => move.From.Shard.Value).ToHashSet();
        var rows = status.Shards.Where(row => moved.Contains(row.Shard)).ToList();
        var total = rows.TrueForAll(row => row.Bytes is not null) ? rows.Sum(CopySizes.Total) ?? 0 : 0;
        var done = rows.Sum(CopySizes.Done);
        return done + total == 0 ? null
            : total > 0 && done >= total && rows.Exists(row => row.Copy is { IsClose: false })
                ? $"{Amount.Of(done)} copied, and catching up with the clients' writes"
            : Amount.Progress(done, total, rate);
    }

    /// <summary>Nothing records which replicas a drain has moved already, so this gives only what remains.</summary>
    private string? Progress(Drain drain, double? rate)
    {
        var sizes = status.Shards.ToLookup(row => row.Group, row => row.Bytes ?? 0);
        var bytes = PlacementsOn(drain).Sum(placement =>
        {
            var size = sizes[placement.Group.Value].Sum();
            var waiting = placement.Staying.Count(replica => drain.Nodes.Contains(replica.Node));
            var notBegun = Math.Min(waiting, Free(placement).Count);
            var begun = groups[placement.Group.Value].Replicas.Where(row => !row.IsLeaving)
                .Sum(row => row.BytesToFetch ?? (row is { Role: null or "learner", Applied: null or 0 } ? size : 0));
            return (notBegun * size) + begun;
        });
        return bytes == 0 ? null : $"{Amount.Of(bytes)} to copy{Amount.TimeLeft(bytes, rate)}";
    }

    private IEnumerable<Placement> PlacementsOn(Drain drain) =>
        meta.Placements.Values.Where(placement => placement.Replicas.Any(one => drain.Nodes.Contains(one.Node)));

    private IEnumerable<(ShardAssignment From, ShardAssignment To)> Moves(Operation operation) =>
        meta.Planned is { } planned && meta.PlannedFor == operation.Id
            ? meta.LastConfiguration().Shards.Zip(planned.Shards).Where(shard => shard.First != shard.Second)
            : [];

    /// <summary>Returns the staying nodes that have no replica of the group.</summary>
    private List<NodeName> Free(Placement placement) => staying.FindAll(node => !placement.Replicas.Any(replica =>
        replica.Node == node && replica.Incarnation == meta.Nodes[node].Incarnation));

    private IEnumerable<Cause> Causes(Operation operation)
    {
        if (MissingLeader(MetaState.MetaGroup) is { } leader)
        {
            return [leader];
        }

        if (operation.Body is Drain drain)
        {
            return PlacementsOn(drain).Select(placement => MissingLeader(placement.Group) ?? Replacement(placement));
        }

        if (meta.OldestPending() is { } earlier && earlier.Id != operation.Id)
        {
            return [new Cause(Urgency.Obstacle, $"an earlier operation ({OperationText.Of(earlier.Body)})")];
        }

        if (operation.Body is JoinAuto join && operation.Formed.Length < join.Groups)
        {
            return [MissingNodes(staying, join.Replicas, "enough nodes for a new group") ?? NextStep];
        }

        return Moves(operation).Select(move => ShardCopy(move.From, move.To.Group));
    }

    private Cause Replacement(Placement placement)
    {
        var group = placement.Group;
        if (!placement.Replicas.Any(replica => replica.IsLeaving))
        {
            var mayShrink = placement.Replicas.Length > DrainRules.ReplicasNeeded(meta, placement)
                || ScaleIn.Next(meta, placement, replica => !IsDown(replica.Node.Value), _ => false) is not null;
            return (mayShrink ? null : MissingNodes(Free(placement), 1, $"a node to take a replica of {group}"))
                ?? NextStep;
        }

        var successor = groups[group.Value].Replicas.Where(replica => !replica.IsLeaving).MaxBy(row => row.Replica)!;
        if (successor.Role is "leader" or "follower" or "candidate")
        {
            return new Cause(Urgency.Copy, $"{group} to remove its old replica");
        }

        var copy = $"the copy of {group} to {successor.Node}";
        var lag = successor is { Behind: { } behind, BytesToFetch: null } ? $" ({behind} log entries behind)" : "";
        return Trouble(new NodeName(successor.Node)) is { } trouble
            ? new Cause(Urgency.Obstacle, $"{copy} ({trouble})")
            : new Cause(Urgency.Copy, copy + lag);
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
        return row?.Copy is { IsClose: true } ? NextStep : new Cause(Urgency.Copy, copy);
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
