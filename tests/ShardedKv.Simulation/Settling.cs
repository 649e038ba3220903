using ShardedKv.Core.Objects;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Operations;

namespace ShardedKv.Simulation;

/// <summary>Liveness: once faults have stopped, every group elects, every request ends, and all members come to the same position, within
/// a bound.</summary>
internal sealed class Settling(World world)
{
    /// <summary>Beyond what a request may take, and from the last entry that a replica applied: some elections. A long log that goes to a new member entry by entry takes
    /// longer, and is no failure while it comes nearer to its end.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    /// <summary>The same where shards move: those of one shard come one after the other, and each may take dozens of messages and answers.</summary>
    private static readonly TimeSpan MovesBound = TimeSpan.FromSeconds(600);

    /// <summary>What is due later was given up, and is remembered for some lifetimes of a session. Longer than <see cref="RestCheck"/> looks on.</summary>
    private const long SoonMilliseconds = 30_000;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    public void Run()
    {
        var end = world.Time.Now + world.Scenario.Load.Deadline + (world.Scenario.Moves is null ? Bound : MovesBound);
        var last = end + MovesBound;
        var applied = Applied();
        string? missing = "";
        while (world.Time.Now < end && (missing = Missing()) is not null)
        {
            world.Time.RunUntil(world.Time.Now + Look, () => false);

            // The sum falls when a replica is removed, so only a comparison with the last look shows progress.
            (var before, applied) = (applied, Applied());
            if (applied > before || AwaitsEndOfUpload())
            {
                end = new[] { last, new[] { end, world.Time.Now + Bound }.Max() }.Min();
            }
        }

        if (missing is not null)
        {
            throw new PropertyViolation(Property.Liveness, $"{(world.Time.Now - world.FaultsEndAt).TotalSeconds:F0}s after the faults {missing}");
        }
    }

    /// <summary>The cluster must settle without the read-only nodes that are away.</summary>
    private IEnumerable<ReplicaShell> Shells(GroupId group) =>
        world.Nodes.Where(node => !node.IsAway).Select(node => node.Find(group)).OfType<ReplicaShell>();

    /// <summary>The read-only nodes that must have a replica of every group now.</summary>
    private int ReadOnlyNodes() =>
        world.Nodes.Count(node => node is { IsReadOnly: true, IsAway: false } && world.Meta.IsReadOnly(node.Name));

    /// <summary>A repeated upload leaves a row that expires minutes later. Waiting for it is no lack of progress, and
    /// the last bound still catches a row that never goes.</summary>
    private bool AwaitsEndOfUpload() => world.Scenario.Mixed is not null
        && world.Nodes.Where(node => !node.IsAway).SelectMany(node => node.Shells).Any(shell => shell.HoldsShards
            && shell.Machine.FirstExpiry
                <= shell.Machine.LogTime.After((long)ObjectCleaner.ForUploader.TotalMilliseconds));

    /// <summary>Entries in all stores.</summary>
    private long Applied() => world.Operator.Keepers.SelectMany(keeper => Shells(keeper.Group)).Sum(shell => shell.Disk.Store.Applied.Index.Value);

    /// <returns>Null: all is well.</returns>
    private string? Missing() =>
        world.Watchers.Any(watcher => !watcher.HasAll) ? "a watcher has not been told everything"
        : world.Clients.Any(client => !client.IsIdle) || world.History.Calls.Any(call => !call.HasEnded) ? "a request is still under way"
        : world.Operator.Keepers.Select(MissingOf).FirstOrDefault(text => text is not null)
            ?? world.Director?.Missing() ?? world.Cluster?.Missing();

    private string? MissingOf(GroupKeeper keeper)
    {
        var group = keeper.Group;
        ReplicaShell[] shells = [.. Shells(group)];
        if (!keeper.IsDone || shells.Length != keeper.Placed.Length + keeper.Standbys.Count() + ReadOnlyNodes())
        {
            return $"{group} has the members {keeper.Committed}, is placed at {string.Join(",", keeper.Hosted.Select(placed => placed.Replica))}, "
                + $"and {string.Join(",", shells.Select(shell => shell.Disk.Replica))} run";
        }

        if (!shells.Any(shell => shell.Status.Role == ReplicaRole.Leader))
        {
            return $"{group} has no leader: {Describe(shells)}";
        }

        var last = world.Checks.Log(group).Last;
        if (last == LogIndex.Zero || shells.Any(shell => shell.Disk.Store.Applied.Index != last))
        {
            return $"{group} is not at one position: {Describe(shells)}";
        }

        if (shells[0].HoldsShards && MissingOfShards(shells) is { } missing)
        {
            return missing;
        }

        if (shells.FirstOrDefault(shell => !shell.HasCaughtUp) is { } behind)
        {
            return $"{behind.Disk} does not say that it has caught up";
        }

        return shells.FirstOrDefault(shell => shell.Waiting > 0) is { } silent ? $"{silent.Disk} owes {silent.Waiting} answers" : null;
    }

    private string? MissingOfShards(ReplicaShell[] shells)
    {
        var number = world.Meta.LastConfiguration().Number;
        if (world.Scenario.Moves is not null
            && shells.FirstOrDefault(shell => shell.Machine.ConfigurationAt != number || !shell.Machine.HandOffs.IsClear) is { } moving)
        {
            var view = moving.Machine.HandOffs;
            return $"{moving.Disk} is at {view.Configuration.Number} of {number}, waits for {string.Join(", ", view.Staging)}, "
                + $"has frozen {string.Join(", ", view.Frozen)}, owes {string.Join(", ", view.Duties)}";
        }

        // Locks of other shards are remembered for a day, and clients ask for nothing that lasts so long.
        if (shells.FirstOrDefault(shell => shell.Machine.FirstExpiry <= shell.Machine.LogTime.After((long)TimeSpan.FromHours(1).TotalMilliseconds)) is { } keeping)
        {
            return $"{keeping.Disk} at {keeping.Machine.LogTime} keeps a key that expires at {keeping.Machine.FirstExpiry}";
        }

        if (shells.FirstOrDefault(shell => shell.Machine.FirstUnfinished <= shell.LogTime.After(SoonMilliseconds)) is { } waiting)
        {
            return $"{waiting.Disk} at {waiting.Machine.LogTime} has a transaction that is to be finished from {waiting.Machine.FirstUnfinished} on";
        }

        return null;
    }

    private static string Describe(ReplicaShell[] shells) => string.Join(
        "; ", shells.Select(shell => $"{shell.Status.Self} {shell.Status.Role} in {shell.Status.Term}, log to {shell.Status.LastLog}, store at {shell.Disk.Store.Applied}"));
}
