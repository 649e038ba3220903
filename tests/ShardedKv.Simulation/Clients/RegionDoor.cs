using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>The simulated cluster as an <see cref="IKvStore"/>. Each request goes to a random region.</summary>
internal sealed class RegionDoor(World world, VirtualTasks tasks, SeededRandom random) : IKvStore
{
    /// <summary>Every request must be answered this soon after its deadline.</summary>
    private static readonly TimeSpan LatenessMax = TimeSpan.FromSeconds(1);

    private int _requests;

    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
        tasks.Begin<KvReply>(answer => Ask(request, deadline ?? world.Scenario.Load.Deadline, answer));

    /// <summary>Most reads that any replica may serve go to read-only nodes, if the world has some.</summary>
    private SimulatedRegion RegionFor(KvRequest request)
    {
        if (world.Scenario.ReadOnly is not { Regions: > 0 })
        {
            return random.Pick(world.Regions);
        }

        var tier = (request as Get)?.Tier ?? (request as GetMany)?.Tier ?? (request as Scan)?.Tier;
        var isReadOnly = random.Chance(tier is { AnyReplica: true } ? 80 : 15);
        return random.Pick([.. world.Regions.Where(region => region.IsOnReadOnlyNode == isReadOnly)]);
    }

    private void Ask(KvRequest request, TimeSpan deadline, Action<KvReply> answer)
    {
        var (number, isAnswered) = (++_requests, false);
        world.Trace.Line("mixed", $"asks #{number} within {deadline.TotalMilliseconds}ms: {MessageText.Of(request)}");
        var region = RegionFor(request);
        var check = world.Links?.Progress.Asked(region, request, deadline);
        region.Accept(new ClientCall(new Call(0, request, 0, world.Time.Now), Told), deadline);
        world.Time.After(deadline + LatenessMax, () =>
        {
            if (!isAnswered)
            {
                throw new PropertyViolation(
                    Property.Liveness, $"request #{number} is not answered by its deadline: {MessageText.Of(request)}");
            }
        });

        void Told(KvReply reply)
        {
            isAnswered = true;
            world.Trace.Line("mixed", $"is told #{number}: {MessageText.Of(reply)}");
            check?.Invoke(reply);
            answer(reply);
        }
    }
}
