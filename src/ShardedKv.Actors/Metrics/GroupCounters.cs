using System.Collections.Immutable;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Metrics;

/// <summary>What is counted of one group's replica on this node, since the node's start. Any thread writes and reads.</summary>
internal sealed class GroupCounters
{
    private const int Down = -1;

    private int _leader = Down;
    private ReplicaId? _lastLeader;
    private double _scrubFraction;
    private long _scrubbedAt;
    private long _writtenAt;
    private Func<StoreStatus>? _store;

    /// <summary>Null while the replica is down.</summary>
    public LeaderSeen? Leader => Volatile.Read(ref _leader) is not Down and var seen ? (LeaderSeen)seen : null;

    public GroupCounter LeaderChanges { get; } = new();

    public GroupCounter Restarts { get; } = new();

    public GroupCounter EntriesApplied { get; } = new();

    public GroupCounter RowsRead { get; } = new();

    public GroupCounter RowsWritten { get; } = new();

    public GroupCounter StoresWithdrawn { get; } = new();

    public GroupCounter SnapshotsMade { get; } = new();

    public GroupCounter SnapshotsFetched { get; } = new();

    public GroupCounter ScrubPasses { get; } = new();

    public GroupCounter ScrubBytes { get; } = new();

    public GroupCounter ScrubFindings { get; } = new();

    /// <summary>How far the scrub's pass is that runs, or ran last: 0 to 1.</summary>
    public double ScrubFraction
    {
        get => Volatile.Read(ref _scrubFraction);
        set => Volatile.Write(ref _scrubFraction, value);
    }

    /// <summary>When the last complete pass ended, in milliseconds since 1970; 0 before there was one.</summary>
    public long ScrubbedAt
    {
        get => Volatile.Read(ref _scrubbedAt);
        set => Volatile.Write(ref _scrubbedAt, value);
    }

    /// <summary>When the replica last acknowledged a write, in milliseconds since 1970; 0 if it has not.</summary>
    public long WrittenAt
    {
        get => Volatile.Read(ref _writtenAt);
        set => Volatile.Write(ref _writtenAt, value);
    }

    /// <summary>Shards that are being copied to the group; none where the replica does not lead.</summary>
    public ImmutableArray<CopyProgress> Copies { get; set; } = [];

    /// <summary>The group is idle, and the replica gets few ticks.</summary>
    public bool IsSleeping { get; set; }

    /// <summary>Null while the replica is down.</summary>
    public Func<StoreStatus>? Store
    {
        get => Volatile.Read(ref _store);
        set => Volatile.Write(ref _store, value);
    }

    /// <summary>Whom the replica takes for its group's leader. One caller at a time.</summary>
    /// <param name="status">Null: it is down.</param>
    public void Update(ReplicaStatus? status)
    {
        var seen = status is null ? Down : (int)(status.Leader is not { } leader ? LeaderSeen.None : leader == status.Self ? LeaderSeen.Here : LeaderSeen.Other);
        Volatile.Write(ref _leader, seen);
        if (status?.Leader is { } next && next != _lastLeader)
        {
            LeaderChanges.Add(_lastLeader is null ? 0 : 1);
            _lastLeader = next;
        }
    }
}

/// <summary>In ascending order: a replica that leads has a leader, too.</summary>
internal enum LeaderSeen
{
    None,
    Other,
    Here,
}
