using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Recoveries;

/// <summary>The orders that a recovery sends to one node. They may be lost or repeated.</summary>
/// <param name="State">A state of the meta group that the node must save and use, if it comes from a
/// <see cref="RecoveryRecord.IsLater">later</see> recovery than the node's own state.</param>
internal sealed record RecoveryOrders(NodeName Node, ImmutableArray<HaltOrder> Halts, MetaState? State);

/// <summary>Directs one recovery, in rounds: survey the survivors, send orders, and repeat.</summary>
/// <remarks>
/// <para>First, every data group is halted, and the most advanced replica of a group without a majority takes that
/// group over. Then a new state of the meta group is built from the halted groups, unless it would lose more than the
/// operator confirmed. The first voter accepts only one such state, so concurrent recoveries cannot split the cluster.
/// Finally the state is sent to all survivors, and the groups' leaders resume their groups from it.</para>
/// <para>The class does no I/O. <c>ClusterRecovery</c> calls <see cref="Next"/> with each round of surveys and sends
/// the orders, until <see cref="Outcome"/> is set. An interruption loses nothing but this object, and another run with
/// a higher number can start again.</para>
/// </remarks>
internal sealed class RecoveryRun
{
    private readonly RecoveryPlan confirmed;
    private readonly long number;
    private RecoveryPlan currentPlan;

    /// <param name="plan">The plan that has just been made from <paramref name="survivors"/>.</param>
    /// <param name="confirmed">The plan that the operator has confirmed.</param>
    /// <param name="salt">A random number, so that concurrent runs have different numbers.</param>
    public RecoveryRun(Survivors survivors, RecoveryPlan plan, RecoveryPlan confirmed, ushort salt)
    {
        (currentPlan, this.confirmed) = (plan, confirmed);
        number = RecoveryRecord.NumberAfter(survivors.NewestRecovery, salt);
    }

    /// <summary>Null until the run has ended.</summary>
    public RecoveryAnswer? Outcome { get; private set; }

    /// <summary>A description of what the run was waiting for after its last round.</summary>
    public string WaitingFor { get; private set; } = "the survivors to answer";

    /// <summary>Evaluates one round of surveys, and returns the orders to send.</summary>
    /// <param name="surveys">The surveys of one round, which must have begun after the previous round ended.</param>
    public ImmutableArray<RecoveryOrders> Next(IEnumerable<NodeSurvey> surveys)
    {
        var survivors = Survivors.Of(
            currentPlan.Cluster, surveys.Where(survey => currentPlan.Survivors.Contains(survey.Node.Name)));

        // The recovered cluster may have drained a survivor already.
        var silent = currentPlan.Survivors.Except(survivors?.Names ?? [])
            .Where(node => survivors?.Meta.Recovery?.Number != number || survivors.Meta.Nodes.ContainsKey(node))
            .ToList();

        // If the old meta group still works, it can end a drain after the plan was made. That node never counts again.
        if (silent.FindAll(node => survivors?.Meta.IsKeptOut(node) == true) is [var drained, ..])
        {
            return End(new RecoveryAnswer.Unfinished($"{drained} has been drained since the plan was made"));
        }

        if (survivors is null || silent.Count > 0)
        {
            return Wait($"{string.Join(", ", silent)} to answer", []);
        }

        if (survivors.NewestRecovery > number)
        {
            return End(new RecoveryAnswer.Unfinished("another recovery has begun since this one"));
        }

        if (survivors.Meta.Recovery?.HasOvertaken(number) == true)
        {
            return End(new RecoveryAnswer.Unfinished("another recovery has run at the same time, and was faster"));
        }

        return survivors.Meta.Recovery?.Number == number ? DistributeState(survivors) : Halt(survivors);
    }

    /// <summary>Whether the group lacks a majority and none of its replicas is still starting. A starting replica may
    /// be the most advanced one, or may complete a majority.</summary>
    private static bool NeedsTakeOver(SurvivingGroup group) =>
        !group.HasMajority && group.Hosted.All(replica => replica.State is not null || replica.IsWithdrawn);

    private ImmutableArray<RecoveryOrders> Halt(Survivors survivors)
    {
        var open = survivors.DataGroups.Values.Where(group => !IsSettled(group)).ToList();
        if (open.Count == 0)
        {
            return Publish(survivors);
        }

        if (open.Find(group => NeedsTakeOver(group) && currentPlan.RebuiltGroups.All(one => one.Group != group.Id))
            is { } lost)
        {
            return End(new RecoveryAnswer.Unfinished($"{lost.Id} has no majority, which the plan did not say"));
        }

        var orders = open.SelectMany(OrdersFor)
            .GroupBy(order => order.Node,
                (node, all) => new RecoveryOrders(node, [.. all.Select(one => one.Halt)], null));
        return Wait($"{string.Join(", ", open.Select(group => group.Id))} to halt", [.. orders]);
    }

    /// <summary>Whether this run has halted the group, or the group has no usable replica left.</summary>
    private bool IsSettled(SurvivingGroup group) =>
        group.Leader?.State!.Mark.HaltedBy == number || group.Hosted.All(replica => replica.IsWithdrawn);

    private IEnumerable<(NodeName Node, HaltOrder Halt)> OrdersFor(SurvivingGroup group)
    {
        if (group.Leader is { } leader)
        {
            yield return (leader.Node, new HaltOrder(group.Id, leader.Replica, number, null));
        }
        else if (NeedsTakeOver(group) && group.MostAdvanced is { } best)
        {
            yield return (best.Node, new HaltOrder(group.Id, best.Replica, number, best.State!.Term));
        }
    }

    private ImmutableArray<RecoveryOrders> Publish(Survivors survivors)
    {
        var fates = ShardFates.Of(survivors);
        currentPlan = currentPlan with
        {
            ShardsAtRisk = [.. fates.Where(fate => fate.IsAtRisk).Select(fate => fate.Shard)],
            EmptyShards = [.. fates.Where(fate => fate.Group is null).Select(fate => fate.Shard)],
            IncompleteShards = [.. fates.Where(fate => fate.IsIncomplete).Select(fate => fate.Shard)],
        };
        if (RecoveryPlanner.Excess(currentPlan, confirmed) is { } excess)
        {
            return End(new RecoveryAnswer.Unfinished(excess));
        }

        var first = survivors.Voters[0];
        return survivors.DataGroups.Values.Any(group => group.Leader is not null)
            ? Wait($"{first} to save the new state", [new(first, [], RecoveredMeta.Of(survivors, fates, number))])
            : End(new RecoveryAnswer.Unfinished("no replica of a data group is left"));
    }

    private ImmutableArray<RecoveryOrders> DistributeState(Survivors survivors)
    {
        var meta = survivors.Meta;
        var behind = survivors.Nodes.Where(node => RecoveryRecord.IsLater(meta, node.Meta))
            .Select(node => node.Node.Name).ToList();

        // One resumed replica is proof enough. A resumed group adds new nodes, so the survivors may soon be a minority.
        var halted = survivors.DataGroups.Values
            .Where(group => meta.Recovery!.Sizes.ContainsKey(group.Id)
                && group.Hosted.All(replica => replica.State?.Mark.ResumedBy != number))
            .Select(group => group.Id).ToList();
        return behind.Count > 0
            ? Wait($"{string.Join(", ", behind)} to save the new state",
                [.. behind.Select(node => new RecoveryOrders(node, [], meta))])
            : halted.Count > 0 ? Wait($"{string.Join(", ", halted)} to resume", [])
            : meta.Version == meta.Recovery!.Version ? Wait("the new meta group to start", [])
            : End(new RecoveryAnswer.Recovered(currentPlan with
            {
                ShardsAtRisk = meta.Recovery.ShardsAtRisk,
            }));
    }

    private ImmutableArray<RecoveryOrders> Wait(string what, ImmutableArray<RecoveryOrders> orders)
    {
        WaitingFor = what;
        return orders;
    }

    private ImmutableArray<RecoveryOrders> End(RecoveryAnswer outcome)
    {
        Outcome = outcome;
        return [];
    }
}
