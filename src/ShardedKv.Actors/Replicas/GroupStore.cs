using System.Collections.Immutable;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;
using ShardedKv.Storage;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;
using StoreState = ShardedKv.Core.Life.StoreState;

namespace ShardedKv.Actors.Replicas;

/// <summary>A replica's store and the state machine over it: the meta group's or a data group's. A snapshot's store takes their place as a
/// whole; who reads goes on with what it began with.</summary>
internal sealed class GroupStore : IDisposable
{
    private readonly GroupId _group;
    private readonly OrderedStoreOptions _options;
    private readonly Action<StoreEvent> _told;
    private volatile StoreGeneration _now;
    private volatile bool _savesSpace;
    private Task _ending = Task.CompletedTask;

    /// <param name="path">The file that the store began with; a swap gives it another.</param>
    /// <param name="told">Hears of a new durable position and of a failure, on the store's thread: it must not block.</param>
    /// <param name="engines">Null: a SQLite store is never converted.</param>
    public GroupStore(
        GroupId group, string path, OrderedStoreOptions options, Action<StoreEvent> told, StoreEngines? engines = null)
    {
        _group = group;
        _told = told;
        Files = ReplicaFiles.Open(path);
        _options = engines is null
            ? options
            : options with { BeginConversion = (from, bytes) => engines.TryBeginConversion(group, Files, from, bytes) };
        _now = Open(Files.Store);
    }

    public ReplicaFiles Files { get; }

    public IGroupMachine Machine => _now.Machine;

    public LogIndex Durable => _now.Store.Durable.Index;

    /// <summary>From any thread.</summary>
    public StoreStatus Status => _now.Store.Status;

    public StoreState State
    {
        get
        {
            using var held = Hold();
            return StateOf(held);
        }
    }

    /// <summary>Null for a data group, and for a meta group that nothing has been written to.</summary>
    public MetaState? Meta => _now.Meta?.State;

    /// <summary>Null for the meta group.</summary>
    public ShardGroupMachine? Shards => _now.Shards;

    /// <summary>Number 0 for the meta group.</summary>
    public ConfigNumber ConfigurationAt => _now.Shards?.ConfigurationAt ?? new ConfigNumber(0);

    /// <summary>As <see cref="ReplicaStore.SaveSpace"/>, also for stores that take this one's place.</summary>
    public void SaveSpace(bool isOn)
    {
        if (isOn != _savesSpace)
        {
            _savesSpace = isOn;
            _now.Store.SaveSpace(isOn);
        }
    }

    /// <summary>From any thread.</summary>
    public HeldStore Hold() => Hold(isLong: false);

    /// <summary>The same for a reader of the whole store, or of a shard: <see cref="ReplicaStore.LongSnapshot"/>.</summary>
    public HeldStore HoldLong() => Hold(isLong: true);

    /// <summary>Ownership and value of all these reads come from one snapshot: a shard that leaves in between is not read as absent.</summary>
    /// <returns>The replies to the first reads, up to the one that reaches <paramref name="bytesMax"/>.</returns>
    public List<KvReply> Read(ReadKeys<Caller> asked, long bytesMax)
    {
        var reads = asked.Reads;
        using var held = Hold();
        var replies = new List<KvReply>(reads.Length);
        for (var bytes = 0L; replies.Count < reads.Length && bytes < bytesMax; bytes += PayloadSize.Of(replies[^1]))
        {
            replies.Add(held.Generation.Shards?.Serve(reads[replies.Count].Request, held.Snapshot, asked.Now)
                ?? new Rejected(RejectReason.Malformed, "the request is not a valid read for a data group"));
        }

        return replies;
    }

    /// <summary>As <see cref="ShardGroupMachine.ServeFromMemory"/>, for values too small to be charged to the node's
    /// memory. It never waits.</summary>
    public KvReply? ReadFromMemory(Get request, LogIndex reached, LogTime now, ClusterId? cluster)
    {
        var generation = _now;
        using var snapshot = generation.Store.SnapshotInMemory(
            Memory.RepliesInTransit.UncountedBytesMax, request.BorrowsValue);
        return snapshot is null ? null : generation.Shards?.ServeFromMemory(request, snapshot, reached, now, cluster);
    }

    /// <summary>As ShardGroupMachine.FindExpired.</summary>
    public byte[]? FindExpired(LogTime now, int keysMax)
    {
        using var held = Hold();
        return held.Generation.Shards?.FindExpired(held.Snapshot, now, keysMax);
    }

    /// <summary>As ShardGroupMachine.FindUnfinished.</summary>
    public IReadOnlyList<UnfinishedTransaction> FindUnfinished(LogTime now)
    {
        using var held = Hold();
        return held.Generation.Shards?.FindUnfinished(held.Snapshot, now) ?? [];
    }

    /// <summary>From any thread; the caller has made sure that the store is new enough.</summary>
    /// <returns>Null when the shard is not served here. What it is of is this moment, whatever happens to the store.</returns>
    /// <exception cref="StoreException">The store cannot be read, or the disk refused the export's file.</exception>
    public OpenExport? OpenExport(ShardId shard, ClusterId cluster, DiskRoom room) =>
        OpenExport(HoldLong(), shard, cluster, [], room);

    /// <summary>The same for the moment of a cut. It takes <paramref name="held"/> over.</summary>
    public OpenExport? OpenExport(
        HeldStore held, ShardId shard, ClusterId cluster, ImmutableArray<CutDecision> decisions, DiskRoom room)
    {
        try
        {
            if (held.Generation.Shards?.Export(shard, cluster, held.Snapshot, decisions) is { } export)
            {
                return Exports.OpenExport.Within(room, export, held, Files.Export());
            }
        }
        catch
        {
            held.Dispose();
            throw;
        }

        held.Dispose();
        return null;
    }

    /// <summary>Puts a staged store in the place of this one, durably. Who applies calls it, and applies nothing meanwhile.</summary>
    /// <returns>Swapped; NotInstalled when the store is as before, and the staged one is gone; Failed when it is not known which of the
    /// two a crash would leave.</returns>
    public StoreEvent SwapTo(SnapshotReference snapshot, string staged)
    {
        StoreGeneration? next = null;
        try
        {
            next = OpenStaged(snapshot, staged);
            Files.SwitchTo(staged);
        }
        catch (Exception failure)
        {
            next?.Dispose();
            if (Files.IsUncertain)
            {
                return new StoreEvent.Failed(
                    LifeEnd.StoreRefused,
                    $"a disk error prevented installing {snapshot} as the replica's store: {failure.Message}");
            }

            Files.Delete(staged);
            return new StoreEvent.NotInstalled(snapshot.Id, failure.Message);
        }

        var before = _now;
        _now = next;
        next.Store.SaveSpace(_savesSpace);
        _ending = EndAsync(before);
        return new StoreEvent.Swapped(snapshot.Id);
    }

    /// <summary>A snapshot that is held loses its base.</summary>
    public void Dispose()
    {
        _now.Dispose();
        _ending.Wait(TimeSpan.FromSeconds(5));
    }

    private HeldStore Hold(bool isLong)
    {
        while (true)
        {
            if (_now.TryHold(isLong) is { } held)
            {
                return held;
            }
        }
    }

    private static StoreState StateOf(HeldStore held) => new(held.Snapshot.Applied, StoredMembership.Load(held.Snapshot));

    private StoreGeneration Open(string path)
    {
        var opened = new StoreGeneration(_group, path, _options);
        opened.Store.DurableAdvanced += position => Tell(opened, new StoreEvent.Durable(position.Index));
        opened.Store.Failed += failure =>
            Tell(opened, new StoreEvent.Failed(StoreFailures.EndOf(failure), ResourceShortage.Describe(failure)));
        return opened;
    }

    // What becomes of a store that is not the replica's any more is no news.
    private void Tell(StoreGeneration of, StoreEvent news)
    {
        if (of == _now)
        {
            _told(news);
        }
    }

    private StoreGeneration OpenStaged(SnapshotReference snapshot, string staged)
    {
        var opened = Open(staged);
        try
        {
            using var held = opened.TryHold()!;
            var state = StateOf(held);
            return state.Applied == snapshot.Position && (state.Membership is null || state.Membership == snapshot.Membership)
                ? opened
                : throw new StoreException(
                    StoreFailure.Corrupt, staged,
                    $"{snapshot} does not match its data, which is at {state.Applied} with members {state.Membership}");
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    private async Task EndAsync(StoreGeneration before)
    {
        before.Leave();
        await before.Unused.ConfigureAwait(false);

        // Seldom, and it may take long: a thread of its own.
        await Task.Factory.StartNew(() => Delete(before), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
    }

    private void Delete(StoreGeneration before)
    {
        before.Dispose();
        try
        {
            Files.Delete(before.Store.Path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next opening deletes it.
        }
    }
}
