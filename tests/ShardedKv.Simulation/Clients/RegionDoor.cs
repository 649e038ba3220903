using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>The simulated cluster as an <see cref="IKvStore"/>. Each request goes to a random region.</summary>
internal sealed class RegionDoor(World world, VirtualTasks tasks, SeededRandom random) : IKvStore
{
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
        tasks.Begin<KvReply>(answer =>
        {
            world.Trace.Line("mixed", $"asks {MessageText.Of(request)}");
            var call = new ClientCall(new Call(0, request, 0, world.Time.Now), answer);
            random.Pick(world.Regions).Accept(call, deadline ?? world.Scenario.Load.Deadline);
        });
}
