using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Time;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Replicas;

/// <summary>What a replica is started with.</summary>
/// <param name="ReplicaLocations">This replica included.</param>
/// <param name="StorePath">The file of its ordered store; made when absent.</param>
/// <param name="CampaignsFirst">On an empty log this replica stands for election at once, so that new groups spread their leaders.</param>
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
    /// <summary>What is counted of the group here, over all lives of its replica.</summary>
    public GroupCounters Counters { get; init; } = new();

    /// <summary>Has work done that may wait for the disk, beside the replica.</summary>
    public Action<Action> OnDisk { get; init; } = work => _ = Task.Run(work);

    /// <summary>The same for scans, of which a node does few at a time.</summary>
    public Action<Action> OnScan { get; init; } = work => _ = Task.Run(work);

    /// <summary>The disk space for snapshots and exports, which all replicas of a node share.</summary>
    public DiskRoom Room { get; init; } = DiskRoom.Unlimited;

    /// <summary>Gives a SQLite store its turn to be converted. Null: none is converted.</summary>
    public StoreEngines? Engines { get; init; }

    /// <summary>Shared by all replicas of a node.</summary>
    public AwakeReplicas Awake { get; init; } = new();

    /// <summary>Shared by all replicas of a node.</summary>
    public JournalPace JournalPace { get; init; } = new();

    /// <summary>The node's links; null if nothing is measured.</summary>
    public SharedLinkMap? Network { get; init; }

    /// <summary>How far an earlier life of this replica knew its log to be committed. Only read-only nodes record it.
    /// </summary>
    public LogPosition? Committed { get; init; }

    public GroupReplicaOptions Options => OptionsOf(Settings);

    /// <summary>The persistence id: one journal stream per replica number, which is never given twice.</summary>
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
