using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Balancing;

/// <summary>Connects the <see cref="Balancer"/> to the controller. It passes on the nodes' reports, suspends balancing
/// while the cluster is changing, and converts moves into controller steps.</summary>
internal sealed class BalancePlanner(BalanceSettings settings, bool movesLeaders)
{
    private readonly Balancer balancer = new(settings, movesLeaders);
    private readonly ShardRates rates = new();

    /// <inheritdoc cref="Balancer.State"/>
    public string State => balancer.State;

    /// <inheritdoc cref="Balancer.IsWatching"/>
    public bool IsWatching => balancer.IsWatching;

    /// <inheritdoc cref="ShardRates.Update"/>
    public void RecordReports(MonotonicTime now, MetaState state, IEnumerable<NodeFacts> reports) =>
        rates.Update(now, state.LastConfiguration(), reports);

    /// <summary>Returns the nodes' load and size, or null while <see cref="ClusterWeights.Of"/> has no
    /// result.</summary>
    public ClusterWeights? Weigh(MetaState state, PlannerSettings director, ControllerFacts facts) =>
        ClusterWeights.Of(state, director, facts, rates);

    /// <inheritdoc cref="Balancer.Overloads"/>
    public Func<GroupId, NodeName, bool>? Overloads(ClusterWeights? cluster) => balancer.Overloads(cluster);

    /// <summary>Returns the next balancing step, or null if nothing is to move now.</summary>
    /// <param name="cluster">The result of <see cref="Weigh"/>.</param>
    public ControllerStep? Next(
        MonotonicTime now, MetaState state, PlannerSettings director, ControllerFacts facts, ClusterWeights? cluster)
    {
        if (state.OldestPending() is { Body: Move { Reason: not null } })
        {
            return null;
        }

        var obstacle = !facts.GoneFor.Keys.All(state.IsReadOnly) ? "Waiting until all nodes are up."
            : ClusterController.IsBusy(state) ? "Waiting until the cluster's operations have finished."
            : cluster is null ? "Waiting until every group has a leader and all of its replicas."
            : null;
        if (obstacle is not null)
        {
            balancer.Suspend(obstacle);
            return null;
        }

        return balancer.Next(now, cluster!, PinnedShards.Of(state)) switch
        {
            BalanceMove.OfLeader move =>
                new ControllerStep.HandOver(new LeaderMove(move.Group.Group, move.To.Replica), move.Group.Leader)
                {
                    Reason = move.Reason,
                },
            BalanceMove.OfShards move => new ControllerStep.Propose(Submit(move, state, director))
            {
                Reason = move.Reason,
            },
            _ => null,
        };
    }

    private static SubmitOperation Submit(BalanceMove.OfShards move, MetaState state, PlannerSettings director) => new(
        StepId.Of(state, director, $"balance {move.Shards[0]}", state.Version),
        new Move(move.Shards[0], move.To)
        {
            Reason = move.Reason,
            Others = move.Shards.Length > 1 ? move.Shards[1..] : null,
        });
}
