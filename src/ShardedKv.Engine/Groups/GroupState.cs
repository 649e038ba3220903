using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Integrity;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>What a data group's machine keeps in memory, and its rules change, while entries are applied. The applying thread's, but for the two
/// views.</summary>
internal sealed class GroupState
{
    private volatile Ownership ownership;
    private volatile HandOffView handOffs;
    private bool handOffsChanged;
    private long logTime;
    private long firstExpiry = long.MaxValue;
    private long firstUnfinished = long.MaxValue;

    /// <summary>Loads what is small; session tables follow at their shards' first commands.</summary>
    /// <exception cref="Core.Formats.CoreFormatException">The store is another group's, or of another format.</exception>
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
        FindFirstTimes();
    }

    public GroupId Group { get; }

    public ApplyConfiguration Applied { get; private set; }

    public RecoveryMark Recovery { get; private set; }

    public Configuration Configuration => Applied.Configuration;

    public StoreLimits Limits => Applied.Limits;

    /// <summary>From any thread.</summary>
    public LogTime LogTime
    {
        get => new(Volatile.Read(ref logTime));
        private set => Volatile.Write(ref logTime, value.UnixMilliseconds);
    }

    /// <summary>The log time at which the first key or lock of the served shards expires; null: none does. From any thread.</summary>
    public LogTime? FirstExpiry => Volatile.Read(ref firstExpiry) is var time && time == long.MaxValue ? null : new LogTime(time);

    /// <summary>The log time at which somebody has to see after a transaction of the served shards; null: there is none. From any thread.</summary>
    public LogTime? FirstUnfinished => Volatile.Read(ref firstUnfinished) is var time && time == long.MaxValue ? null : new LogTime(time);

    public StateHashes Hashes { get; }

    public ShardGenerations ShardGenerations { get; }

    public CollectDuties Duties { get; }

    public IndexSweep IndexSweep { get; }

    /// <summary>At the same places as <see cref="Ownership"/>'s shards.</summary>
    public ImmutableArray<ShardGeneration> Serving { get; private set; }

    /// <summary>From any thread.</summary>
    public Ownership Ownership => ownership;

    /// <summary>From any thread; as the newest applied entry left it.</summary>
    public HandOffView HandOffs => handOffs;

    /// <summary>Log time never goes back.</summary>
    public void Advance(LogTime time) => LogTime = LogTime.Max(LogTime, time);

    public void Take(ApplyConfiguration next, LogIndex at, StoreBatch batch) => Take(next, Recovery, at, batch);

    public void Take(ApplyConfiguration next, RecoveryMark recovery, LogIndex at, StoreBatch batch)
    {
        (Applied, Recovery) = (next, recovery);
        batch.Put(StoreKeys.Group, GroupRecord.Encode(Group, next, recovery));
        OwnershipChanged(at);
    }

    /// <summary>At once: the entry's further commands are judged by it.</summary>
    public void OwnershipChanged(LogIndex at)
    {
        Serving = FindServing();
        ownership = ViewOfOwnership(at);
        handOffsChanged = true;
    }

    public void HandOffsChanged() => handOffsChanged = true;

    /// <summary>Ends an entry's commands: writes each generation that it touched.</summary>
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

        FindFirstTimes();
    }

    /// <summary>After the entry's batch is written.</summary>
    public void Publish()
    {
        if (handOffsChanged)
        {
            handOffsChanged = false;
            handOffs = ViewOfHandOffs();
        }
    }

    private ImmutableArray<ShardGeneration> FindServing() => Recovery.IsRolledBack ? [] : ShardGenerations.Serving();

    private void FindFirstTimes()
    {
        // Index rows that wait to be swept count as having expired just now, so the leader goes on looking.
        var (first, unfinished) = (IndexSweep.IsUnderWay ? LogTime.UnixMilliseconds : long.MaxValue, long.MaxValue);
        foreach (var generation in Serving)
        {
            first = generation.Values.First is { } time ? Math.Min(first, time.UnixMilliseconds - generation.TimeOffset) : first;
            first = generation.Locks.First is { } passes ? Math.Min(first, passes.UnixMilliseconds - generation.TimeOffset) : first;
            unfinished = generation.Transactions.FirstDue(Limits) is { } due ? Math.Min(unfinished, due.UnixMilliseconds - generation.TimeOffset) : unfinished;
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
                OwnedShard.Of(one.IndexOwner, one.Range, one.TimeOffset, one.Newest, one.Values, one.Locks)),
        ]);

    private HandOffView ViewOfHandOffs() => new(
        Group,
        Configuration,
        [.. Serving.Select(generation => generation.Shard).Order()],
        [
            .. ShardGenerations.All.Where(generation => generation.State == ShardState.Staging)
                .Select(generation => new StagingShard(generation.Shard, generation.Generation, generation.From!.Value, generation.Copy)),
        ],
        [
            .. ShardGenerations.All.Where(generation => generation.State == ShardState.Frozen)
                .Select(generation => new FrozenShard(generation.Shard, generation.Generation, generation.LostAt!.Value, generation.To!.Value)),
        ],
        Duties.All())
    {
        Recovery = Recovery,
    };
}
