using ShardedKv.Engine.Balancing;
using ShardedKv.Simulation.Clients;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>What happens in a world that runs the real meta group.</summary>
/// <param name="OperationPause">The longest time between two cluster operations.</param>
/// <param name="PlanTimeLimit">The controller gives up a plan whose copies make no progress for this long.</param>
/// <param name="SaveErrorPercent">Of the attempts to save the bootstrap record or the meta group's state.</param>
/// <param name="FoundsUnderFaults">Whether the scenario's faults also hit the founding of the cluster.</param>
internal sealed record ClusterProfile(
    TimeSpan OperationPause, TimeSpan PlanTimeLimit, int SaveErrorPercent, bool FoundsUnderFaults)
{
    /// <summary>The balancer has the product's defaults, except that it needs fewer requests, because simulated ones are
    /// costly.</summary>
    public static ClusterProfile OfBalancer => new(TimeSpan.FromHours(1), TimeSpan.FromMinutes(10), 0, false)
    {
        Balance = new BalanceSettings(0.25, TimeSpan.FromSeconds(30), SkewedLoad.RequestsPerSecond / 2, 1 << 30),
    };

    /// <summary>Null: the balancer is off.</summary>
    public BalanceSettings? Balance { get; init; }
}
