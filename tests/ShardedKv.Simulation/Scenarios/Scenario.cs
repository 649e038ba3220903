using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Simulation.Operations;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>One world's sizes, options and faults; drawn from its seed by <see cref="ScenarioDraw"/>.</summary>
internal sealed record Scenario
{
    public required ulong Seed { get; init; }

    /// <summary>What it is made for; for the reader.</summary>
    public string Kind { get; init; } = "any";

    /// <summary>Voters of each group at the start.</summary>
    public required int Replicas { get; init; }

    /// <summary>Nodes beyond them, for changes of members.</summary>
    public required int Spares { get; init; }

    public required int Groups { get; init; }

    public required int Shards { get; init; }

    /// <summary>Each group has nodes of its own; there must be enough.</summary>
    public bool GroupsApart { get; init; }

    /// <summary>How long faults and load go on.</summary>
    public required TimeSpan Duration { get; init; }

    public required TimeSpan Tick { get; init; }

    /// <summary>How far a monotonic clock may run from true time, in per mille.</summary>
    public required int DriftPerMille { get; init; }

    /// <summary>Each clock runs at one of its bounds, not anywhere between them.</summary>
    public bool ClocksAtBounds { get; init; }

    /// <summary>How far machines' clocks are apart, and are set, at most; in milliseconds.</summary>
    public required int ClockStepMax { get; init; }

    /// <summary>Between two faults, at most.</summary>
    public required TimeSpan FaultPause { get; init; }

    public required ImmutableArray<FaultKind> Faults { get; init; }

    /// <summary>How long a fault stays, in percent of what it does where elections take a second.</summary>
    public int FaultScale { get; init; } = 100;

    public ImmutableArray<OperationKind> Operations { get; init; } = [];

    /// <summary>Between two of them, at most.</summary>
    public TimeSpan OperationPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Null: every shard stays where the first configuration puts it.</summary>
    public MoveProfile? Moves { get; init; }

    public HandOffOptions HandOffs { get; init; } = new();

    /// <summary>Null: an operator tends the groups' members, and nodes neither go nor come.</summary>
    public MemberProfile? Members { get; init; }

    /// <summary>Null: the clients of <see cref="Load"/> run, and others that each use one feature.</summary>
    public MixedProfile? Mixed { get; init; }

    /// <summary>Whether a collection is used beside the mixed workload. Seeds that were chosen for their course have
    /// none.</summary>
    public bool HasCollection =>
        Mixed is { IsForCollections: true } || (Mixed is not null && VariesCommits && Seed % 4 == 1);

    /// <summary>Whether persistent actors run beside the mixed workload, or the singleton of a failover world.
    /// </summary>
    public bool HasEntities => Mixed is { IsForEntities: true }
        || (Mixed is { IsForCollections: false } && VariesCommits && Seed % 8 is 2 or 5);

    /// <summary>Whether rows are restored before the mixed workload. Seeds that were chosen for their course have no
    /// restore either.</summary>
    public bool HasRestore =>
        Mixed is { RaiseAt: null, IsForEntities: false } && Cluster is null && VariesCommits && Seed % 8 == 3;

    /// <summary>Whether an operator's restores hold the cluster now and then.</summary>
    public bool HasRestoreHolds => Worlds == WorldKind.Cluster && VariesCommits && Seed % 8 == 3;

    /// <summary>Null: a stand-in replaces the meta group.</summary>
    public ClusterProfile? Cluster { get; init; }

    /// <summary>The world ends in a <see cref="Recoveries.Disaster"/>.</summary>
    public bool LosesMajority { get; init; }

    /// <summary>Not null: the clients are members of Akka.Cluster that hold leases.</summary>
    public FailoverProfile? Failover { get; init; }

    /// <summary>Not null: a <see cref="Simulation.Deployments.Deployer"/> decides which nodes run.</summary>
    public DeploymentProfile? Deployments { get; init; }

    /// <summary>Null: the regions have <see cref="AdmissionProfile.Ample"/> limits.</summary>
    public AdmissionProfile? Admission { get; init; }

    /// <summary>Not null: links fail one by one, and are relayed.</summary>
    public LinkProfile? Links { get; init; }

    /// <summary>Null: the world has no read-only nodes.</summary>
    public ReadOnlyProfile? ReadOnly { get; init; }

    /// <summary>Of the ticks of a replica that sleeps; the others are left out.</summary>
    public int SleepTickPercent { get; init; } = 100;

    public required NetworkProfile Network { get; init; }

    public required DiskProfile Disk { get; init; }

    public required LoadProfile Load { get; init; }

    /// <summary>Between two reads of somebody who asks whoever thinks that it leads; null: nobody does.</summary>
    public TimeSpan? LeaderReads { get; init; }

    /// <summary>Of the steps of making, sending and installing a snapshot.</summary>
    public required int SnapshotFailPercent { get; init; }

    /// <summary>After which a region gives one attempt up and tries another replica.</summary>
    public required TimeSpan AttemptTimeout { get; init; }

    /// <summary>Whether some transactions commit in parallel or give way. Otherwise all take three rounds.</summary>
    public bool VariesCommits { get; init; } = true;

    /// <summary>Self is set for each replica.</summary>
    public required ReplicaOptions Raft { get; init; }

    public required DriverOptions Driver { get; init; }

    /// <summary>Only hash tags keep the keys of a journal's partition in one shard.</summary>
    public required StoreLimits Limits
    {
        get => HasEntities ? field with { Hashing = KeyHashing.Tag } : field;
        init;
    }

    public WorldKind Worlds => this switch
    {
        { Links: not null } => WorldKind.Links,
        { Admission: not null } => WorldKind.Overload,
        { Failover: not null } => WorldKind.Failover,
        { Deployments: not null } => WorldKind.Deployments,
        { LosesMajority: true } => WorldKind.Recovery,
        { Cluster: not null } => WorldKind.Cluster,
        { Mixed.IsForCollections: true } => WorldKind.Collections,
        { Mixed.IsForEntities: true } => WorldKind.Entities,
        { Mixed: not null } => WorldKind.Mixed,
        { Members: not null } => WorldKind.Members,
        { Moves: not null } => WorldKind.Moves,
        _ => WorldKind.Any,
    };

    /// <summary>How many clients take cuts. Most worlds have none, so that held writes do not hide other faults.
    /// </summary>
    public int Backups => Links is not null ? 0 : (Seed % 8) switch { 1 => 1, 5 => 2, _ => 0 };

    public int Nodes => VotingNodes + (ReadOnly?.Nodes ?? 0);

    public int VotingNodes => Replicas + Spares;

    /// <summary>How many nodes found the cluster, where the meta group is real.</summary>
    public int Founders => Deployments?.Founders ?? Replicas;

    /// <summary>The number of the node that an endpoint belongs to. The last regions belong to the last nodes if those
    /// are read-only.</summary>
    public int NodeAt(int endpoint) =>
        endpoint >= Nodes + Load.Regions - (ReadOnly?.Regions ?? 0) ? endpoint - Load.Regions : endpoint % Nodes;

    /// <summary>One of those that a monotonic clock may run at, in per mille of true time.</summary>
    public int ClockRate(SeededRandom random) =>
        1000 + (ClocksAtBounds ? random.Pick([-DriftPerMille, DriftPerMille]) : random.Next(-DriftPerMille, DriftPerMille + 1));

    public override string ToString() =>
        $"""
        seed {Seed}, {Kind}: {Groups} groups of {Replicas} replicas on {Nodes} nodes, {Shards} shards, {Duration.TotalSeconds:F0}s
          ticks of {Tick.TotalMilliseconds}ms, heartbeat {Raft.HeartbeatTicks}, election {Raft.ElectionTicksMin}-{Raft.ElectionTicksMax}, sleep after {Raft.QuiesceAfterTicks}, lease {Raft.Lease?.PromiseMilliseconds.ToString() ?? "off"}
          appends of {Raft.AppendEntriesMax} entries, {Raft.AppendBytesMax} bytes, {Raft.InFlightAppendsMax} in flight; uncommitted {Raft.UncommittedBytesMax} bytes
          entries of {Driver.EntryCommandsMax} commands, {Driver.EntryBytesMax} bytes; proposals {Driver.ProposalsMax}; sessions live {Limits.SessionLifetime.TotalSeconds}s
          compaction at {Driver.Compaction?.EntriesMin.ToString() ?? "no"} entries, tail {Driver.Compaction?.TailEntriesMax}, snapshots fail {SnapshotFailPercent}%
          clocks drift {DriftPerMille} per mille{(ClocksAtBounds ? " all the time" : "")}, apart by up to {ClockStepMax}ms
          network: {Links?.ToString() ?? Network.ToString()}
          disk: {Disk}
          load: {Mixed?.ToString() ?? Load.ToString()}{(LeaderReads is { } pause ? $", and of leaders every {pause.TotalMilliseconds}ms" : "")}
          faults every {FaultPause.TotalMilliseconds}ms at most: {string.Join(", ", Faults)}
          operations every {OperationPause.TotalMilliseconds}ms at most: {string.Join(", ", Operations)}
          moves: {Moves?.ToString() ?? "none"}, {HandOffs}
          members: {Members?.ToString() ?? "tended"}{(Cluster is null ? "" : $", {Cluster}")}{(ReadOnly is null ? "" : $", {ReadOnly}")}
          deployments: {Deployments?.ToString() ?? "none"}{(Admission is null ? "" : $"\n  admission: {Admission}")}
        """;
}
