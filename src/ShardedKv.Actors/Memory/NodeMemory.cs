using System.Diagnostics.Metrics;
using ShardedKv.Actors.Metrics;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Actors.Memory;

/// <summary>A node's memory budget, and the accounts that its parts are charged to.</summary>
internal sealed class NodeMemory
{
    public NodeMemory(MemoryPlan plan)
    {
        Plan = plan;
        Clients = new ClientMemory(plan.Clients);
        Replies = new RepliesInTransit(Clients);
        Logs = new LogMemory(plan.Logs);
    }

    /// <summary>The heap limit if there is one, 75 % of a container's memory, or else the machine's memory.</summary>
    public static long Available => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public MemoryPlan Plan { get; }

    public ClientMemory Clients { get; }

    public RepliesInTransit Replies { get; }

    public LogMemory Logs { get; }

    /// <summary>For a part that is used without a node's settings.</summary>
    public static NodeMemory Default() => new(new MemoryPlan(Math.Max(MemoryPlan.BudgetMin, Available / 4)));

    /// <param name="meter">Made by <see cref="NodeMeter.Create"/>.</param>
    public void Publish(Meter meter)
    {
        var node = NodeMeter.TagOf(meter);
        meter.CreateObservableGauge(
            "shardedkv.memory.clients",
            () => Enum.GetValues<MemoryUse>().Select(use =>
                new Measurement<long>(Clients.Held(use), new("use", use.ToString().ToLowerInvariant()), node)),
            "By",
            "Memory held for clients, by purpose");
        meter.CreateObservableGauge(
            "shardedkv.memory.clients.limit", () => new Measurement<long>(Clients.BytesMax, node), "By",
            "The part of the memory budget for clients; above it, requests wait or are answered Busy");
        meter.CreateObservableGauge(
            "shardedkv.memory.logs", () => new Measurement<long>(Logs.Held, node), "By",
            "Memory used by the replicas' Raft logs");
        meter.CreateObservableGauge(
            "shardedkv.memory.heap", () => new Measurement<long>(GC.GetTotalMemory(forceFullCollection: false), node),
            "By", "Size of the process's managed heap, including uncollected garbage");
        meter.CreateObservableCounter(
            "shardedkv.memory.pause_time", () => new Measurement<double>(GC.GetTotalPauseDuration().TotalSeconds, node),
            "s", "Total time that the garbage collector has paused the process");
    }
}
