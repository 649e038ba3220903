using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>The in-memory state of a <see cref="ShardGroupMachine"/>, which the rules change while they apply entries.
/// It is a cache of the store, and is loaded from a snapshot.</summary>
/// <remarks>
/// <para>For each entry with commands, the machine calls <see cref="Advance"/>, runs the commands, calls
/// <see cref="Flush"/>, writes the batch to the store, and calls <see cref="Publish"/>.</para>
/// <para>Only the applying thread may change this object. Other threads may read <see cref="Ownership"/>,
/// <see cref="HandOffs"/>, <see cref="LogTime"/>, <see cref="FirstExpiry"/> and <see cref="FirstUnfinished"/>.</para>
/// </remarks>
internal sealed class GroupState
{
    private volatile Ownership ownership;
    private volatile HandOffView handOffs;
    private bool handOffsChanged;
    private long logTime;
    private long firstExpiry = long.MaxValue;
    private long firstUnfinished = long.MaxValue;

    /// <summary>Loads the state except for the session tables, which each shard loads at its first command.</summary>
    /// <exception cref="Core.Wire.CoreFormatException">The store belongs to another group, or has an unknown
    /// format.</exception>
    public GroupState(GroupId group, IStoreSnapshot snapshot)
    {
        Group = group;
        Applied = GroupRecord.Load(group, snapshot);
        Recovery = GroupRecord.LoadRecovery(snapshot);
        LogTime = GroupRecord.LoadLogTime(snapshot);
        Hashes = StateHashes.Load(snapshot);
        ShardGenerations = ShardGenerations.Load(snapshot);
        Duties = CollectDuties.Load(snapshot);
        IndexSweep = new IndexSweep(snapshot);
        Serving = FindServing();
        ownership = ViewOfOwnership(snapshot.Applied.Index);
        handOffs = ViewOfHandOffs();
        UpdateDueTimes();
    }

    public GroupId Group { get; }

    /// <summary>The current configuration and the limits that came with it.</summary>
    public ApplyConfiguration Applied { get; private set; }

    public RecoveryMark Recovery { get; private set; }

    public Configuration Configuration => Applied.Configuration;

    public StoreLimits Limits => Applied.Limits;

    /// <summary>The log time of the newest entry. It may be read from any thread.</summary>
    public LogTime LogTime
    {
        get => new(Volatile.Read(ref logTime));
        private set => Volatile.Write(ref logTime, value.UnixMilliseconds);
    }

    /// <summary>The log time at which the first key or named lock of the served shards expires, or null if none does.
    /// It may be read from any thread.</summary>
    public LogTime? FirstExpiry =>
        Volatile.Read(ref firstExpiry) is var time && time == long.MaxValue ? null : new LogTime(time);

    /// <summary>The earliest log time at which a transaction of the served shards needs recovery or cleanup, or null if
    /// they have no transactions. It may be read from any thread.</summary>
    public LogTime? FirstUnfinished =>
        Volatile.Read(ref firstUnfinished) is var time && time == long.MaxValue ? null : new LogTime(time);

    public StateHashes Hashes { get; }

    public ShardGenerations ShardGenerations { get; }

    public CollectDuties Duties { get; }

    public IndexSweep IndexSweep { get; }

    /// <summary>The generations that the group serves, at the same indexes as the shards in
    /// <see cref="Ownership"/>.</summary>
    public ImmutableArray<ShardGeneration> Serving { get; private set; }

    /// <summary>The shards that the group serves. It may be read from any thread, and can be ahead of the store while
    /// an entry is being applied.</summary>
    public Ownership Ownership => ownership;

    /// <summary>The hand-offs in progress as of the newest applied entry. It may be read from any thread.</summary>
    public HandOffView HandOffs => handOffs;

    /// <summary>Advances the log time to <paramref name="time"/>, unless it is later already.</summary>
    public void Advance(LogTime time) => LogTime = LogTime.Max(LogTime, time);

    public void SetConfiguration(ApplyConfiguration next, LogIndex at, StoreBatch batch) =>
        SetConfiguration(next, Recovery, at, batch);

    public void SetConfiguration(ApplyConfiguration next, RecoveryMark recovery, LogIndex at, StoreBatch batch)
    {
        (Applied, Recovery) = (next, recovery);
        batch.Put(StoreKeys.Group, GroupRecord.Encode(Group, next, recovery));
        OwnershipChanged(at);
    }

    /// <summary>Rebuilds <see cref="Serving"/> and <see cref="Ownership"/> at once, because the entry's remaining
    /// commands must see the change.</summary>
    public void OwnershipChanged(LogIndex at)
    {
        Serving = FindServing();
        ownership = ViewOfOwnership(at);
        handOffsChanged = true;
    }

    public void HandOffsChanged() => handOffsChanged = true;

    /// <summary>Adds the log time and each touched generation to the batch. Call it after an entry's last
    /// command.</summary>
    public void Flush(ApplyScope scope)
    {
        scope.Batch.Put(StoreKeys.LogTime, GroupRecord.EncodeLogTime(LogTime));
        foreach (var generation in ShardGenerations.TakeTouched())
        {
            generation.Flush(LogTime, Limits, scope);
        }

        if (ShardGenerations.TakeDeletion())
        {
            IndexSweep.Begin(scope);
        }

        UpdateDueTimes();
    }

    /// <summary>Updates <see cref="HandOffs"/> if the entry has changed it. Call it after the entry's batch is
    /// written.</summary>
    public void Publish()
    {
        if (handOffsChanged)
        {
            handOffsChanged = false;
            handOffs = ViewOfHandOffs();
        }
    }

    private ImmutableArray<ShardGeneration> FindServing() => Recovery.IsRolledBack ? [] : ShardGenerations.Serving();

    private void UpdateDueTimes()
    {
        // Index rows that wait to be swept count as expired now, so that the leader keeps running its expiry sweep.
        var (first, unfinished) = (IndexSweep.IsUnderWay ? LogTime.UnixMilliseconds : long.MaxValue, long.MaxValue);
        foreach (var generation in Serving)
        {
            first = generation.Values.First is { } time
                ? Math.Min(first, time.UnixMilliseconds - generation.TimeOffset)
                : first;
            first = generation.Locks.First is { } passes
                ? Math.Min(first, passes.UnixMilliseconds - generation.TimeOffset)
                : first;
            unfinished = generation.Transactions.FirstDue(Limits) is { } due
                ? Math.Min(unfinished, due.UnixMilliseconds - generation.TimeOffset)
                : unfinished;
        }

        Volatile.Write(ref firstUnfinished, unfinished);

        Volatile.Write(ref firstExpiry, first);
    }

    private Ownership ViewOfOwnership(LogIndex since) => new(
        since,
        Configuration.Number,
        Limits,
        [
            .. Serving.Select(one =>
                OwnedShard.Of(one.IndexOwner, one.Range, one.TimeOffset, one.Newest, one.Values, one.Locks) with
                {
                    Recent = one.Recent,
                    Deletions = one.Deletions,
                }),
        ]);

    private HandOffView ViewOfHandOffs() => new(
        Group,
        Configuration,
        [.. Serving.Select(generation => generation.Shard).Order()],
        [
            .. ShardGenerations.All.Where(generation => generation.State == ShardState.Staging)
                .Select(generation => new StagingShard(
                    generation.Shard, generation.Generation, generation.From!.Value, generation.Copy)),
        ],
        [
            .. ShardGenerations.All.Where(generation => generation.State == ShardState.Frozen)
                .Select(generation => new FrozenShard(
                    generation.Shard, generation.Generation, generation.LostAt!.Value, generation.To!.Value)),
        ],
        Duties.All())
    {
        Recovery = Recovery,
    };
}
