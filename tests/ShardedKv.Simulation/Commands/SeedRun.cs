using ShardedKv.Core.Meta;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Founding;
using ShardedKv.Simulation.Histories;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Commands;

/// <summary>One seed's world, from its drawing to its verdict.</summary>
internal static class SeedRun
{
    /// <param name="readOnlyPercent">The share of mixed, cluster and recovery worlds that get read-only nodes.</param>
    public static SeedResult Run(
        ulong seed, TextWriter? trace = null, WorldKind worlds = WorldKind.Any, int readOnlyPercent = 0) =>
        Run(Draw(seed, worlds, readOnlyPercent), trace);

    /// <summary>Runs a seed that was chosen for what happens in it while all transactions take three rounds. Other
    /// commits would change its course.</summary>
    public static SeedResult RunInThreeRounds(ulong seed, WorldKind worlds = WorldKind.Any, int readOnlyPercent = 0) =>
        Run(Draw(seed, worlds, readOnlyPercent) with { VariesCommits = false });

    private static Scenario Draw(ulong seed, WorldKind worlds, int readOnlyPercent) =>
        worlds switch
        {
            WorldKind.Links => LinkWorlds.Of(seed),
            WorldKind.Overload => OverloadWorlds.Of(seed),
            WorldKind.Deployments => ReadOnlyWorlds.Add(DeploymentWorlds.Of(seed), readOnlyPercent),
            WorldKind.Failover => FailoverWorlds.Of(seed),
            WorldKind.Recovery => ReadOnlyWorlds.Add(RecoveryWorlds.Of(seed), readOnlyPercent),
            WorldKind.Cluster => ReadOnlyWorlds.Add(ClusterWorlds.Of(seed), readOnlyPercent),
            WorldKind.Mixed => ReadOnlyWorlds.Add(MixedWorlds.Of(seed), readOnlyPercent),
            WorldKind.Collections => MixedWorlds.ForCollections(seed),
            WorldKind.Entities => MixedWorlds.ForEntities(seed),
            WorldKind.Members => MemberWorlds.Of(seed),
            WorldKind.Moves => MoveWorlds.Of(seed),
            _ => ScenarioDraw.Of(seed),
        };

    public static SeedResult Run(Scenario scenario, TextWriter? trace = null)
    {
        trace?.Write(scenario + "\n");
        World? world = null;
        PropertyViolation? violation = null;
        try
        {
            if (scenario.Cluster is not null)
            {
                new FoundingWorld(scenario.Seed).Run();
                new HistoryWorld(scenario.Seed).Run();
            }

            world = new World(scenario, trace);
            world.Run();
        }
        catch (PropertyViolation violated)
        {
            violation = violated;
        }
#pragma warning disable CA1031 // Whatever a core throws is a finding of this seed, and the campaign goes on.
        catch (Exception thrown)
        {
            violation = new PropertyViolation(Property.Invariant, $"{thrown.GetType().Name}: {thrown.Message}") { Cause = thrown };
        }
#pragma warning restore CA1031

        trace?.Write(violation is null ? "clean\n" : $"{violation.Message}\n{violation.Cause}\n");
        var meta = scenario.Cluster is null ? world?.Meta : world?.Checks.Meta.State;
        return new SeedResult(
            scenario, violation, world?.Time.Now ?? TimeSpan.Zero, world?.Time.Steps ?? 0, world?.Network.Sent ?? 0,
            world?.Checks.Committed ?? 0, world?.Checks.Elections ?? 0,
            world?.Mixed?.Answered ?? world?.History.Calls.Count(call => call.Reply is not null) ?? 0)
        {
            DirectReads = world?.Checks.DirectReads ?? 0,
            ReadOnlyReads = world?.Checks.ReadOnly.Reads ?? 0,
            Lookups = world?.Mixed?.Collection?.Lookups ?? 0,
            EntityRows = world?.Mixed?.Entities?.Rows ?? 0,
            Cuts = world?.Checks.Cuts.Count ?? 0,
            Installs = world?.Checks.Installs ?? 0,
            Changes = world?.Checks.Changes ?? 0,
            Wipes = world?.Wipes ?? 0,
            HandOffs = world?.Checks.HandOffs.Installs ?? 0,
            Replaced = world?.Director?.Removed ?? world?.Checks.Meta.Replaced ?? 0,
            IsRecovered = meta?.Recovery is not null,
            Promoted = meta?.Recovery?.Promoted.Length ?? 0,
            IncompleteShards = meta?.Recovery?.IncompleteShards.Length ?? 0,
            TakeOvers = world?.Checks.ReadOnly.TakeOvers ?? 0,
            Drained = meta?.Drained.Length ?? 0,
            Operations = meta?.Operations.Count(operation => operation.Outcome is OperationDone) ?? 0,
        };
    }
}

/// <param name="Simulated">Virtual time that the world lived through.</param>
internal sealed record SeedResult(
    Scenario Scenario, PropertyViolation? Violation, TimeSpan Simulated, long Steps, long Packets, long Committed, long Elections, long Answered)
{
    public long DirectReads { get; init; }

    /// <summary>Reads that replicas on read-only nodes have answered.</summary>
    public long ReadOnlyReads { get; init; }

    /// <summary>Lookups in a collection that were answered with a page or a count.</summary>
    public long Lookups { get; init; }

    /// <summary>Rows of events, and snapshots, that were acknowledged or read.</summary>
    public long EntityRows { get; init; }

    public long Cuts { get; init; }

    public long Installs { get; init; }

    public long Changes { get; init; }

    public long Wipes { get; init; }

    public long HandOffs { get; init; }

    /// <summary>Replicas that were replaced by another and removed.</summary>
    public long Replaced { get; init; }

    public long Drained { get; init; }

    public bool IsRecovered { get; init; }

    /// <summary>Read-only nodes that a recovery has made voters.</summary>
    public int Promoted { get; init; }

    /// <summary>Shards that a recovery has taken from the unfinished copy of a move.</summary>
    public int IncompleteShards { get; init; }

    /// <summary>Read-only replicas that a recovery has told to take over their groups.</summary>
    public int TakeOvers { get; init; }

    /// <summary>Cluster operations that were carried out.</summary>
    public long Operations { get; init; }
}
