using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Checks;

/// <summary>A cluster that nobody disturbs and nobody asks keeps its leaders and its terms, commits nothing, and sends heartbeats with their
/// answers or, where groups sleep, nothing at all: nothing keeps itself going.</summary>
/// <remarks>The one exception: a group in which something will expire logs its time once a minute.</remarks>
internal static class RestCheck
{
    /// <summary>So long regions follow shards that nobody watches any more.</summary>
    private static readonly TimeSpan WatchedMax = TimeSpan.FromMinutes(3);

    /// <summary>Longer than a watcher waits for its last answer, and than a replica keeps a question that no change answers.</summary>
    private static readonly TimeSpan HeldMax = TimeSpan.FromSeconds(6);

    public static void Run(World world)
    {
        // Waiting for the regions would be a third of a seed's cost.
        world.Time.RunUntil(world.Time.Now + HeldMax, () => false);
        foreach (var region in world.Regions)
        {
            region.Leap(WatchedMax);
        }

        // What was sent long ago, or asked for last by an operator, may still be under way.
        world.Time.RunUntil(world.Time.Now + WatchedMax, () => world.Regions.All(region => region.IsAtRest));
        world.Time.RunUntil(world.Time.Now + HeldMax, () => false);
        world.Time.RunUntil(world.Time.Now + world.Scenario.Network.LateMax, () => false);

        // A late message may have left something to finish.
        new Settling(world).Run();
        var settled = world.Time.Now;
        Pass(world);
        var timeEntriesBefore = TimeEntries(world, settled).Sum();
        var (elections, terms, committed, packets) = (world.Checks.Elections, Terms(world), world.Checks.Committed, GroupPackets(world));
        Pass(world);
        Must(world.Checks.Elections == elections, $"{world.Checks.Elections - elections} leaders are elected");
        Must(Terms(world) == terms, $"terms rise by {Terms(world) - terms}");
        var timeEntries = TimeEntries(world, settled);
        var others = world.Checks.Committed - committed - (timeEntries.Sum() - timeEntriesBefore);
        Must(others == 0, $"{others} entries are committed");
        Must(timeEntries.All(count => count <= 1), "a group logs its time more than once");

        // An entry takes packets of its own, and wakes a group that sleeps.
        var sent = GroupPackets(world) - packets;
        Must(sent <= PacketsMax(world) || timeEntries.Sum() > 0, $"{sent} packets are sent, at most {PacketsMax(world)} are needed");

        void Must(bool condition, string sentence)
        {
            if (!condition)
            {
                throw new PropertyViolation(Property.Rest, $"with nothing to do for {Calm(world).TotalSeconds}s {sentence}");
            }
        }
    }

    /// <summary>Leaves out the packets of links and of the controller, which never stop.</summary>
    private static long GroupPackets(World world) => world.Network.Sent - (world.Cluster?.PacketsSent ?? 0);

    /// <summary>For each group, how many entries since then carry nothing but the time.</summary>
    private static List<int> TimeEntries(World world, TimeSpan since) =>
    [
        .. world.Operator.Keepers.Select(keeper => world.Checks.Log(keeper.Group).Entries.Count(committed =>
            committed.At >= since && committed.Entry.Kind == EntryKind.Normal
            && EntryBatchCodec.Decode(committed.Entry.Payload).Commands is [var only]
            && only.Span.SequenceEqual(TimeKeeping.Command()))),
    ];

    /// <summary>Long enough to fall asleep, and for followers that are ticked in their sleep to wake by themselves.</summary>
    private static TimeSpan Calm(World world) => TimeSpan.FromSeconds(world.Scenario.Raft.QuiesceAfterTicks > 0 ? 10 : 3);

    /// <summary>Two for each heartbeat and follower; clocks may run fast. None where groups sleep and are left alone.</summary>
    private static long PacketsMax(World world)
    {
        var groupsSleep = world.Scenario is { Raft.QuiesceAfterTicks: > 0, SleepTickPercent: 0 };
        var heartbeats = (Calm(world) / (world.Scenario.Tick * world.Scenario.Raft.HeartbeatTicks) * 1.2) + 2;
        return world.Operator.Keepers.Where(keeper => !groupsSleep || StaysAwake(world, keeper.Group))
            .Sum(keeper => (long)(2 * (keeper.Hosted.Length - 1) * heartbeats));
    }

    /// <summary>Real nodes keep the meta group awake, and every group in which something has yet to expire or that
    /// remembers a transaction.</summary>
    private static bool StaysAwake(World world, GroupId group) => world.Cluster is not null
        && world.Nodes.Any(node => node.Find(group)
            is { HoldsShards: false } or { Machine.FirstExpiry: not null } or { Machine.FirstUnfinished: not null });

    /// <summary>Of each group its newest: a node may yet remove a replica that is placed no more.</summary>
    private static long Terms(World world) =>
        world.Nodes.SelectMany(node => node.Shells).GroupBy(shell => shell.Disk.Group).Sum(group => group.Max(shell => shell.Status.Term.Value));

    private static void Pass(World world) => world.Time.RunUntil(world.Time.Now + Calm(world), () => false);
}
