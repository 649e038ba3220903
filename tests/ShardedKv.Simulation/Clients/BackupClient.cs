using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;
using ShardedKv.Raft;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>Takes one cut after another, and has the exports of each checked.</summary>
internal sealed class BackupClient(World world, int number)
{
    private readonly SeededRandom _random = world.Source($"backups {number}");
    private long _cuts;

    /// <summary>From holds that nearly always end too early to those that outlast an election. Worlds with
    /// relayed links have the product's default.</summary>
    public static TimeSpan HoldMaxOf(Scenario scenario) => scenario.Links is not null
        ? TimeSpan.FromMilliseconds(150)
        : scenario.Tick * (2 << (int)(scenario.Seed / 4 % 5));

    public static void BeginAll(World world)
    {
        for (var number = 0; number < world.Scenario.Backups; number++)
        {
            new BackupClient(world, number).Pause();
        }
    }

    /// <summary>Takes one cut.</summary>
    public void Take(SimulatedRegion region, Action<KvReply> then)
    {
        var (take, began) = (new TakeCut(new Guid(number, 3, 0, BitConverter.GetBytes(++_cuts))), world.Time.Now);
        world.Trace.Line($"backup{number}", $"takes cut {take.Cut}");
        region.Accept(
            new ClientCall(new Call(0, take, 0, began), reply => Told(reply, began, then)),
            world.Scenario.Load.Deadline);
    }

    private void Pause() => world.Time.After(_random.UpTo(HoldMaxOf(world.Scenario) * 4), Begin);

    private void Begin()
    {
        if (world.TakesLoad)
        {
            Take(_random.Pick(world.Regions), _ => Pause());
        }
    }

    private void Told(KvReply reply, TimeSpan began, Action<KvReply> then)
    {
        world.Trace.Line($"backup{number}", $"is told {MessageText.Of(reply)}");
        if (reply is CutTaken taken)
        {
            // An export is missing if its replica has stopped since.
            (GroupId Group, ShardExport? Export)[] exports =
                [.. taken.Shards.Select(kept => (new GroupId(kept.Value.Group), Export(kept.Key, kept.Value)))];
            if (exports.All(one => one.Export is not null))
            {
                world.Checks.Cuts.Taken(began, [.. exports.Select(one => (one.Group, one.Export!))]);
                world.Mixed?.Entities?.CheckCut(exports.Select(one => one.Export!));
            }
        }

        then(reply);
    }

    /// <returns>Null if the replica has stopped since the cut.</returns>
    public ShardExport? Export(ShardId shard, CutPlace place) => world.Nodes
        .Select(node => node.Find(new GroupId(place.Group)))
        .FirstOrDefault(shell => shell?.Disk.Replica.Value == place.Replica)?.Cuts.Export(place.Cut, shard);
}
