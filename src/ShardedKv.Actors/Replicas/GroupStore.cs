using System.Collections.Immutable;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;
using StoreState = ShardedKv.Engine.Drivers.StoreState;

namespace ShardedKv.Actors.Replicas;

/// <summary>Owns a replica's store and the state machine on top of it, for either the meta group or a data
/// group.</summary>
/// <remarks><see cref="StoreActor"/> opens and disposes it. Only <see cref="ApplierActor"/> applies entries and calls
/// <see cref="SwapTo"/>, which replaces the store and the state machine together. Readers on any thread take a
/// <see cref="HeldStore"/>. They keep seeing the store that they began with, and a replaced store is deleted after its
/// last reader has finished.</remarks>
internal sealed class GroupStore : IDisposable
{
    private readonly GroupId _group;
    private readonly OrderedStoreOptions _options;
    private readonly Action<StoreEvent> _onEvent;
    private volatile StoreGeneration _current;
    private volatile bool _savesSpace;
    private Task _retiring = Task.CompletedTask;

    /// <param name="path">The store's original file. After a swap, the store is in another file.</param>
    /// <param name="told">Receives new durable positions and failures. It is called on the store's thread, and must not
    /// block.</param>
    /// <param name="engines">Schedules conversions to RocksDB. If null, a SQLite store is never converted.</param>
    public GroupStore(
        GroupId group, string path, OrderedStoreOptions options, Action<StoreEvent> told, StoreEngines? engines = null)
    {
        _group = group;
        _onEvent = told;
        Files = ReplicaFiles.Open(path);
        _options = engines is null
            ? options
            : options with { BeginConversion = (from, bytes) => engines.TryBeginConversion(group, Files, from, bytes) };
        _current = Open(Files.Store);
    }

    public ReplicaFiles Files { get; }

    public IGroupMachine Machine => _current.Machine;

    public LogIndex Durable => _current.Store.Durable.Index;

    /// <summary>The store's status. It may be read from any thread.</summary>
    public StoreStatus Status => _current.Store.Status;

    public StoreState State
    {
        get
        {
            using var held = Hold();
            return StateOf(held);
        }
    }

    /// <summary>The cluster's metadata. Null for a data group, and for a meta group that nothing has been written
    /// to.</summary>
    public MetaState? Meta => _current.Meta?.State;

    /// <summary>The state machine of a data group. Null for the meta group.</summary>
    public ShardGroupMachine? Shards => _current.Shards;

    /// <summary>The number of the group's current configuration. It is 0 for the meta group.</summary>
    public ConfigNumber ConfigurationAt => _current.Shards?.ConfigurationAt ?? new ConfigNumber(0);

    /// <summary>Calls <see cref="ReplicaStore.SaveSpace"/> on the current store, and on any store that later replaces
    /// it.</summary>
    public void SaveSpace(bool isOn)
    {
        if (isOn != _savesSpace)
        {
            _savesSpace = isOn;
            _current.Store.SaveSpace(isOn);
        }
    }

    /// <summary>Takes a snapshot for short reads, which the caller must dispose. It may be called from any
    /// thread.</summary>
    public HeldStore Hold() => Hold(isLong: false);

    /// <summary>Takes a snapshot for reading a whole shard or the whole store; see
    /// <see cref="ReplicaStore.LongSnapshot"/>.</summary>
    public HeldStore HoldLong() => Hold(isLong: true);

    /// <summary>Serves reads from one snapshot. Shard ownership and values come from the same snapshot, so a key whose
    /// shard moves away meanwhile is not reported as absent.</summary>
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

    /// <summary>Serves a get by <see cref="ShardGroupMachine.ServeFromMemory"/>, if its value is too small to count
    /// against the node's memory budget. It never blocks.</summary>
    /// <returns>Null if the get cannot be answered from memory.</returns>
    public KvReply? ReadFromMemory(Get request, LogIndex reached, LogTime now, ClusterId? cluster)
    {
        var generation = _current;
        using var snapshot = generation.Store.SnapshotInMemory(
            Memory.RepliesInTransit.UncountedBytesMax, request.BorrowsValue);
        return snapshot is null ? null : generation.Shards?.ServeFromMemory(request, snapshot, reached, now, cluster);
    }

    /// <summary>Runs <c>ShardGroupMachine.FindExpired</c> on a snapshot of the store.</summary>
    public byte[]? FindExpired(LogTime now, int keysMax)
    {
        using var held = Hold();
        return held.Generation.Shards?.FindExpired(held.Snapshot, now, keysMax);
    }

    /// <summary>Runs <c>ShardGroupMachine.FindUnfinished</c> on a snapshot of the store.</summary>
    public IReadOnlyList<UnfinishedTransaction> FindUnfinished(LogTime now)
    {
        using var held = Hold();
        return held.Generation.Shards?.FindUnfinished(held.Snapshot, now) ?? [];
    }

    /// <summary>Opens an export of the shard as it is now, which later changes to the store do not affect. It may be
    /// called from any thread. The caller must have made sure that the store is current enough.</summary>
    /// <returns>Null if this group does not serve the shard.</returns>
    /// <exception cref="StoreException">The store cannot be read, or the disk refused the export's file.</exception>
    public OpenExport? OpenExport(ShardId shard, ClusterId cluster, DiskBudget room, bool isSummary = false) =>
        OpenExport(HoldLong(), shard, cluster, [], room, isSummary);

    /// <summary>Opens an export of the shard from the snapshot of a backup's cut. It takes ownership of
    /// <paramref name="held"/>.</summary>
    public OpenExport? OpenExport(
        HeldStore held, ShardId shard, ClusterId cluster, ImmutableArray<CutDecision> decisions, DiskBudget room,
        bool isSummary = false)
    {
        try
        {
            if (held.Generation.Shards?.Export(shard, cluster, held.Snapshot, decisions) is { } export)
            {
                return Exports.OpenExport.Within(room, export, held, Files.Export(), isSummary);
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

    /// <summary>Durably replaces the store with a staged one. Only the applier calls it, and applies nothing
    /// meanwhile.</summary>
    /// <returns><c>Swapped</c> on success. <c>NotInstalled</c> if the store is unchanged and the staged one has been
    /// deleted. <c>Failed</c> if it is unknown which of the two a crash would leave.</returns>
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
                    StopCause.StoreRefused,
                    $"a disk error prevented installing {snapshot} as the replica's store: {failure.Message}");
            }

            Files.Delete(staged);
            return new StoreEvent.NotInstalled(snapshot.Id, failure.Message);
        }

        var before = _current;
        _current = next;
        next.Store.SaveSpace(_savesSpace);
        _retiring = RetireAsync(before);
        return new StoreEvent.Swapped(snapshot.Id);
    }

    /// <summary>Closes the store, even if snapshots of it are still held.</summary>
    public void Dispose()
    {
        _current.Dispose();
        _retiring.Wait(TimeSpan.FromSeconds(5));
    }

    private HeldStore Hold(bool isLong)
    {
        while (true)
        {
            if (_current.TryHold(isLong) is { } held)
            {
                return held;
            }
        }
    }

    private static StoreState StateOf(HeldStore held) =>
        new(held.Snapshot.Applied, StoredMembership.Load(held.Snapshot));

    private StoreGeneration Open(string path)
    {
        var opened = new StoreGeneration(_group, path, _options);
        opened.Store.DurableAdvanced += position => Tell(opened, new StoreEvent.Durable(position.Index));
        opened.Store.Failed += failure =>
            Tell(opened, new StoreEvent.Failed(StoreFailures.EndOf(failure), ResourceShortage.Describe(failure)));
        return opened;
    }

    // Events of a store that is not the current one are dropped.
    private void Tell(StoreGeneration of, StoreEvent news)
    {
        if (of == _current)
        {
            _onEvent(news);
        }
    }

    private StoreGeneration OpenStaged(SnapshotReference snapshot, string staged)
    {
        var opened = Open(staged);
        try
        {
            using var held = opened.TryHold()!;
            var state = StateOf(held);
            return state.Applied == snapshot.Position
                && (state.Membership is null || state.Membership == snapshot.Membership)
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

    private async Task RetireAsync(StoreGeneration before)
    {
        before.Release();
        await before.Unused.ConfigureAwait(false);

        // Deleting a store is rare and may take long, so it gets its own thread.
        await Task.Factory.StartNew(() => Delete(before), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default).ConfigureAwait(false);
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
            // The leftover file is deleted the next time that the store is opened.
        }
    }
}
