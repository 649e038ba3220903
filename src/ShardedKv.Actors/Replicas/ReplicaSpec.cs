using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Time;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Replicas;

/// <summary>Holds everything that a replica's actors are started with.</summary>
/// <param name="ReplicaLocations">The nodes of the group's replicas, including this one.</param>
/// <param name="StorePath">The store's file, which is created if it does not exist.</param>
/// <param name="CampaignsFirst">Whether the replica starts an election at once if its log is empty. This spreads the
/// leaders of new groups over the nodes.</param>
internal sealed record ReplicaSpec(
    GroupId Group,
    ReplicaId Replica,
    Membership Initial,
    ReplicaLocations ReplicaLocations,
    string StorePath,
    bool CampaignsFirst,
    ShardedKvSettings Settings,
    NodeClock Clock,
    IActorRef Region)
{
    /// <summary>The group's metrics on this node. They survive restarts of the replica.</summary>
    public GroupCounters Counters { get; init; } = new();

    /// <summary>Runs work that may block on the disk, outside the replica's actor.</summary>
    public Action<Action> OnDisk { get; init; } = work => _ = Task.Run(work);

    /// <summary>Runs a scan outside the replica's actor. A node runs only a few scans at a time.</summary>
    public Action<Action> OnScan { get; init; } = work => _ = Task.Run(work);

    /// <summary>The disk space for snapshots and exports, which all replicas of a node share.</summary>
    public DiskBudget DiskSpace { get; init; } = DiskBudget.Unlimited;

    /// <summary>Schedules the conversion of SQLite stores to RocksDB. If null, no store is converted.</summary>
    public StoreEngines? Engines { get; init; }

    /// <summary>Counts the replicas that are awake. All replicas of a node share it.</summary>
    public AwakeReplicas Awake { get; init; } = new();

    /// <summary>Collects the write latency of the Raft log. All replicas of a node share it.</summary>
    public LogLatency JournalLatency { get; init; } = new();

    /// <summary>The node's links; null if nothing is measured.</summary>
    public SharedLinkMap? Network { get; init; }

    /// <summary>How far this replica knew its log to be committed before it restarted. Only read-only nodes record
    /// it.</summary>
    public LogPosition? Committed { get; init; }

    public GroupReplicaOptions Options => OptionsOf(Settings);

    /// <summary>The ID of the replica's journal. It contains the replica's ID, which is never reused.</summary>
    public string PersistenceId => PersistenceIdOf(Group, Replica);

    public static GroupReplicaOptions OptionsOf(ShardedKvSettings settings) => new()
    {
        TickInterval = settings.TickInterval,
        HeartbeatInterval = settings.TickInterval * settings.Raft.HeartbeatTicks,
        LagMax = settings.Raft.AppendEntriesMax,
        HandOffs = settings.HandOff,
        WriteHoldMax = settings.WriteHoldMax ?? GroupReplicaOptions.AutoWriteHoldMax,
        FitsWriteHold = settings.WriteHoldMax is null,
        SleepsFromGroups = settings.SleepsFromGroups,
    };

    public static string PersistenceIdOf(GroupId group, ReplicaId replica) => $"raft-{group}-{replica}";
}
