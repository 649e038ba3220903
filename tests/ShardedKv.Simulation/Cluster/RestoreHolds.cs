using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>Holds the cluster for a restore and releases it again, each time at a random node and by what that node
/// knows. The requests that have waited meanwhile must get right answers, and the cluster must serve in the end.
/// </summary>
internal sealed class RestoreHolds(World world, SeededRandom random)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(400);

    private int _steps;

    public void Begin() => world.Time.After(random.UpTo(PauseMax), () =>
    {
        if (random.Pick(world.Nodes).Cluster is { Meta.Origin: var origin } node && Next(origin) is var (step, point))
        {
            var id = new RequestId(new Guid(++_steps, 3, 3, new byte[8]));
            world.Trace.Line("restorer", $"proposes {step} '{point}' after {origin.Holds} holds");
            node.Propose(new ChangeOrigin(id, step, point) { Holds = origin.Holds });
        }

        Begin();
    });

    private (OriginStep Step, string Point)? Next(OriginRecord origin) => origin.HeldFor switch
    {
        null => world.TakesLoad && random.Chance(20) ? (OriginStep.Hold, "") : null,
        "" when random.Chance(50) => (OriginStep.Hold, "backup"),
        var point => (OriginStep.Release, point),
    };
}
