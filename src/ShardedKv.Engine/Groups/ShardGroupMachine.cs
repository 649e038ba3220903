using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>The state machine of a data group. It applies committed log entries to the group's store, and answers reads
/// from snapshots of that store.</summary>
/// <remarks>
/// <para>An entry is a batch of commands: clients' writes, restores, configuration changes, steps of shard hand-offs
/// and recoveries, and cleanup such as the removal of expired keys. This class decodes each command and passes it to
/// the rules of its feature.</para>
/// <para>Three invariants hold. First, every outcome depends only on the log and the store, never on a local clock or
/// setting, so replicas that have applied the same entries hold the same bytes. Second, entries are applied in order
/// and without gaps, each as one store batch, so the store never holds a part of an entry. Third, the state in memory
/// only caches the store, so a new machine over the same store gives the same results.</para>
/// <para>In a node, <c>StoreGeneration</c> creates the machine for its store, and <c>ApplierActor</c> passes it the
/// committed entries one at a time. That caller is the applying thread, which alone may also call
/// <see cref="Checkpoint"/>, <see cref="BeginRecount"/> and <see cref="TakeGrantedLocks"/>.</para>
/// <para>The methods that take a snapshot may run on any thread while entries are applied, and the caller must hold the
/// snapshot meanwhile. The machine knows nothing of leadership, so the caller must also make sure that the snapshot is
/// recent enough for a read's tier.</para>
/// </remarks>
internal sealed class ShardGroupMachine : IGroupMachine
{
    /// <summary>The most lock grants of earlier entries that are kept for <see cref="TakeGrantedLocks"/>. A waiter
    /// whose grant is dropped learns of it when it asks again some seconds later.</summary>
    private const int GrantedLocksMax = 1_000;

    private readonly IOrderedStore store;
    private readonly GroupState state;
    private readonly KnownCoverages coverages = new();
    private IReadOnlyList<(Key Lock, LockHolder Holder)> grantedLocks = [];

    /// <summary>Loads the group's state except for the session tables, which each shard loads at its first
    /// command.</summary>
    /// <exception cref="CoreFormatException">The store belongs to another group, or has an unknown format.</exception>
    public ShardGroupMachine(GroupId group, IOrderedStore store)
    {
        this.store = store;
        using var snapshot = store.Snapshot();
        state = new GroupState(group, snapshot);
    }

    /// <summary>The number of the group's current configuration. It may be read from any thread.</summary>
    public ConfigNumber ConfigurationAt => state.Ownership.Number;

    /// <summary>The hand-offs in progress as of the newest applied entry. Each entry that changes them publishes a new
    /// object. It may be read from any thread.</summary>
    public HandOffView HandOffs => state.HandOffs;

    /// <summary>The log time of the newest applied entry. It may be read from any thread.</summary>
    public LogTime LogTime => state.LogTime;

    /// <summary>The log time at which the first key or named lock of the served shards expires, or null if none does.
    /// It may be read from any thread.</summary>
    internal LogTime? FirstExpiry => state.FirstExpiry;

    /// <summary>The log time from which <see cref="FindUnfinished"/> finds a transaction, or null if the served shards
    /// have none. It may be read from any thread.</summary>
    internal LogTime? FirstUnfinished => state.FirstUnfinished;

    /// <summary>What the newest applied entry has cost the store. Only the applying thread may read it.</summary>
    internal (int Read, int Written) LastRows { get; private set; }

    public ImmutableArray<ApplyResult> Apply(Entry entry) =>
    [
        .. ApplyEntry(entry).Select(result =>
            result.Reply is KvReply reply ? result with { Reply = KeyLocked.ToReleased(reply) } : result),
    ];

    ImmutableArray<ApplyResult> IGroupMachine.ApplyEntry(Entry entry) => ApplyEntry(entry);

    /// <inheritdoc cref="IGroupMachine.ApplyEntry"/>
    internal ImmutableArray<ApplyResult> ApplyEntry(Entry entry)
    {
        var at = store.Applied.Index;
        if (entry.Index <= at)
        {
            return [];
        }

        Invariant.Holds(entry.Index == at.Next(), "entries are applied without a gap");
        var batch = new StoreBatch(entry.Position) { EntryBytes = entry.Payload.Length };
        StoredMembership.Record(entry, batch);
        using var scope = new ApplyScope(store, batch) { Coverages = coverages };
        var results = entry.Kind == EntryKind.Normal ? ApplyCommands(entry, scope) : [];
        state.Hashes.Fold(batch, scope.Before);
        LastRows = (scope.Before.Lookups, batch.Count);
        store.Write(batch);
        state.Publish();
        if (scope.GrantedLocks.Count > 0)
        {
            // The list is bounded, because nobody may be collecting it if no client waits for a lock at this replica.
            grantedLocks = [.. grantedLocks.TakeLast(GrantedLocksMax), .. scope.GrantedLocks];
        }

        return results;
    }

    public StateCheckpoint Checkpoint() => state.Hashes.Checkpoint(store.Applied.Index);

    public RunningRecount BeginRecount() => state.Hashes.BeginRunningRecount();

    /// <summary>Answers a read as of the newest entry's log time, so a key that has expired since then is still
    /// found.</summary>
    /// <param name="request">The request, which must be a read.</param>
    public KvReply Read(KvRequest request, IStoreSnapshot snapshot) => Read(request, snapshot, default);

    /// <summary>Answers a read from one snapshot. It may be called from any thread while entries are applied.</summary>
    /// <param name="now">The group's current log time, which the replica extrapolates from its newest entry.</param>
    public KvReply Read(KvRequest request, IStoreSnapshot snapshot, LogTime now) =>
        KeyLocked.ToReleased(Serve(request, snapshot, now));

    /// <inheritdoc cref="Read(KvRequest, IStoreSnapshot)"/>
    public KvReply Read(Get request, IStoreSnapshot snapshot) => Read(request, snapshot, default);

    /// <summary>Like <see cref="Read(KvRequest, IStoreSnapshot, LogTime)"/>, but may answer <see cref="KeyLocked"/>.
    /// </summary>
    internal KvReply Serve(KvRequest request, IStoreSnapshot snapshot, LogTime now) =>
        ShardRules.Read(request, new ShardReads(OwnershipAt(snapshot), snapshot, now) { Coverages = coverages });

    /// <summary>Returns the served shards of a snapshot, for index lookups. It may be called from any thread.</summary>
    internal IndexSource IndexSourceAt(IStoreSnapshot snapshot) =>
        new ShardReads(OwnershipAt(snapshot), snapshot, now: default) { Coverages = coverages }.AsIndexSource();

    /// <summary>Answers a get if the rows that it needs are in memory. It may be called from any thread.</summary>
    /// <param name="reached">The log index that the snapshot must have applied.</param>
    /// <returns><see cref="Found"/> or <see cref="NotFound"/>, or null if the caller must use <see cref="Serve"/>
    /// instead.</returns>
    internal KvReply? ServeFromMemory(
        Get request, IResidentSnapshot snapshot, LogIndex reached, LogTime now, ClusterId? cluster)
    {
        var (view, applied) = (state.Ownership, snapshot.Applied.Index);
        if (applied < reached || applied < view.Since)
        {
            return null;
        }

        var reply = new ShardReads(view, snapshot, now) { Cluster = cluster }.PlainGet(request);
        return reply is Found or NotFound && !snapshot.IsIncomplete ? reply : null;
    }

    /// <summary>Whether the shard has changed since the poll's position, or this group no longer serves it. It may be
    /// called from any thread.</summary>
    internal bool HasNews(PollChanges request) =>
        state.Ownership.ShardOf(request.Shard) is not { } served
        || served.Newest.Current > request.From.Of(served.Shard);

    /// <summary>Returns the named locks that were granted to waiting clients since the last call. Call it on the
    /// applying thread.</summary>
    internal IReadOnlyList<(Key Lock, LockHolder Holder)> TakeGrantedLocks()
    {
        var taken = grantedLocks;
        grantedLocks = [];
        return taken;
    }

    /// <summary>Builds the command that removes expired keys which are still stored, as many as fit in one command. It
    /// may be called from any thread.</summary>
    /// <remarks>If no key has expired, it builds the command that sweeps the index rows of shards that have
    /// left.</remarks>
    /// <param name="now">The group's current log time.</param>
    /// <param name="keysMax">The most keys to remove. It must be at least one.</param>
    /// <returns>The encoded command, or null if there is nothing to remove.</returns>
    public byte[]? FindExpired(IStoreSnapshot snapshot, LogTime now, int keysMax = RemoveExpired.KeysMax) =>
        ExpiryRules.Find(OwnershipAt(snapshot).Shards, now, keysMax, snapshot) is { IsEmpty: false } keys
            ? new RemoveExpired(keys).Encode()
            : IndexSweep.NextCommand(snapshot, keysMax);

    /// <summary>Finds the transactions that their coordinators seem to have abandoned, so that a region can finish
    /// them. It may be called from any thread.</summary>
    /// <param name="now">The group's current log time.</param>
    internal IReadOnlyList<UnfinishedTransaction> FindUnfinished(IStoreSnapshot snapshot, LogTime now) =>
        OwnershipAt(snapshot) is var view
            ? TransactionWrites.FindUnfinished(view.Shards, view.Limits, now, snapshot)
            : [];

    /// <summary>Returns the group's status as of the snapshot. It may be called from any thread.</summary>
    public GroupStatus Status(IStoreSnapshot snapshot) => new(
        state.Group,
        OwnershipAt(snapshot).Number,
        snapshot.Applied,
        GroupRecord.LoadLogTime(snapshot),
        [.. ShardGenerations.Records(snapshot).Select(stored => ShardStatus.Of(stored.Shard, stored.Record))
            .OrderBy(shard => shard.Range.First)]);

    /// <summary>Exports one shard from the snapshot, for a backup. It may be called from any thread. The caller must
    /// hold the snapshot until it has read the export.</summary>
    /// <returns>The export, or null if this group does not serve the shard.</returns>
    public ShardExport? Export(ShardId shard, ClusterId cluster, IStoreSnapshot snapshot) =>
        Export(shard, cluster, snapshot, []);

    /// <summary>Exports one shard from the snapshot of a consistent cut. The export includes the writes of prepared
    /// transactions that had committed by the time of the cut.</summary>
    internal ShardExport? Export(
        ShardId shard, ClusterId cluster, IStoreSnapshot snapshot, ImmutableArray<CutDecision> decisions)
    {
        var view = OwnershipAt(snapshot);
        if (view.Shards.FirstOrDefault(owned => owned.Shard == shard) is not { } served)
        {
            return null;
        }

        var record = ShardReads.RecordOf(served, snapshot);
        var time = GroupRecord.LoadLogTime(snapshot).After(record.TimeOffset);
        var finished = CutTransactions.Finish(shard, record, decisions, time, view.Limits, snapshot);
        var header = new BackupHeader(
            cluster, KeyspaceId.Default, shard, served.Range, view.Number, finished?.Revision ?? record.Revision,
            snapshot.Applied, record.Restored)
        { Hashing = view.Limits.Hashing };
        var hash = StateHashes.Of(new StateSection(KeyspaceId.Default, shard, record.Generation), snapshot);
        return new ShardExport(header, served.ValuePrefix, time, snapshot, finished?.Writes)
        {
            StateHash = finished is null && hash != 0 ? hash : null,
        };
    }

    /// <summary>Returns the shards that the group serves in the snapshot. It may be called from any thread.</summary>
    internal ImmutableArray<OwnedShard> ServedAt(IStoreSnapshot snapshot) => OwnershipAt(snapshot).Shards;

    /// <summary>Answers a <see cref="PullRows"/> or a <see cref="PullChanges"/> as the source of a hand-off. It may be
    /// called from any thread. The reply's rows are valid only while the snapshot is held, so encode the reply before
    /// releasing it.</summary>
    /// <param name="log">The entries that <c>RaftDriver.LogFor</c> returns. For a <see cref="PullChanges"/> they
    /// follow its <c>Since</c> without a gap, and may end before the newest applied entry. Pass null if the log no
    /// longer reaches back that far. The snapshot must be taken after the entries are read.</param>
    /// <param name="bytesMax">The limit on the encoded size of the rows, at most
    /// <see cref="HandOffBounds.ChunkBytesMax"/>. The first row is sent whatever its size.</param>
    public HandOffMessage Answer(
        HandOffMessage pull, IStoreSnapshot snapshot, IReadOnlyList<Entry>? log,
        int bytesMax = HandOffBounds.ChunkBytesMax) => pull switch
        {
            PullRows rows =>
                HandOffSource.Answer(rows, OwnershipAt(snapshot).Number, snapshot, hasLog: log is not null, bytesMax),
            PullChanges changes => HandOffSource.Answer(changes, OwnershipAt(snapshot), snapshot, log, bytesMax),
            _ => throw new ArgumentException("only rows and changes can be pulled", nameof(pull)),
        };

    /// <summary>Returns the shards that the group serves at the snapshot's position.</summary>
    /// <remarks>The cached view changes while an entry is applied, before its batch is written. So it is never older
    /// than the snapshot. If it is newer, the view is loaded from the snapshot instead.</remarks>
    private Ownership OwnershipAt(IStoreSnapshot snapshot)
    {
        var view = state.Ownership;
        return view.Since <= snapshot.Applied.Index ? view : Ownership.Load(state.Group, snapshot);
    }

    private ImmutableArray<ApplyResult> ApplyCommands(Entry entry, ApplyScope scope)
    {
        var content = EntryBatchCodec.Decode(entry.Payload);
        state.Advance(content.LogTime);
        scope.Level = content.FeatureLevel;
        var results = new ApplyResult[content.Commands.Count];

        // Reserve a row for each command, three for each shard (session, record and hash), and two for the group's log
        // time and hash.
        scope.Batch.Reserve(results.Length + (3 * Math.Min(results.Length, state.Serving.Length)) + 2);
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = new ApplyResult(i, ApplyOne(content.Commands[i], content.FeatureLevel, entry.Index, scope));
        }

        state.Flush(scope);
        return ImmutableCollectionsMarshal.AsImmutableArray(results);
    }

    /// <summary>Applies one command. Invalid bytes are rejected with a reply, because an exception would stop every
    /// replica, and would do so again after each restart.</summary>
    private GroupReply ApplyOne(ReadOnlyMemory<byte> bytes, int level, LogIndex index, ApplyScope scope)
    {
        if (!GroupCommand.TryRead(bytes, level, out var command))
        {
            return Rejections.Of(RejectReason.Malformed);
        }

        return command.Kind switch
        {
            GroupCommandKind.Write => Apply(command.Write, scope),
            GroupCommandKind.Restore => Apply(command.Restore, scope),
            GroupCommandKind.Configuration =>
                ConfigurationStep.Apply(command.Configuration!, level, state, index, scope),
            GroupCommandKind.HandOff => HandOffRules.Apply(command.HandOff!, state, index, scope),
            GroupCommandKind.RemoveExpired => ExpiryRules.Apply(command.Expired!, state, scope),
            GroupCommandKind.KeepChanges => ShardWatch.Keep(command.Keep, state),
            GroupCommandKind.TrimChanges => TrimChanges.Apply(state),
            GroupCommandKind.Halt => RecoveryRules.Apply(command.Halt, state, index, scope),
            GroupCommandKind.Resume => RecoveryRules.Apply(command.Resume, state, index, scope),
            GroupCommandKind.SweepIndexRows =>
                state.IndexSweep.Apply(command.RowsToSweep, state.ShardGenerations, scope),
            _ => throw new InvariantException("every type of group command is handled"),
        };
    }

    /// <summary>Applies a client's write if this group serves the key's shard. Only the group's own state decides that,
    /// never a configuration number from the request.</summary>
    private KvReply Apply(in CommandView command, ApplyScope scope)
    {
        var place = state.Ownership.Find(RoutingKey.Of(command.Request.Key.Span, state.Limits.Hashing));
        if (place < 0)
        {
            return new WrongShard(state.Configuration.Number);
        }

        return ShardCommands.Apply(command, state.Serving[place], state, scope);
    }

    private KvReply Apply(Restore restore, ApplyScope scope)
    {
        var place = state.Ownership.Find(restore.PlaceBy(state.Limits.Hashing));
        if (place < 0 || state.Serving[place].Shard != restore.Shard || state.Serving[place].Range != restore.Range)
        {
            return new WrongShard(state.Configuration.Number);
        }

        var shard = state.Serving[place];
        state.ShardGenerations.Touch(shard);
        return RestoreRules.Apply(restore, shard, shard.TimeAt(state.LogTime), state.Limits, scope)
            .At(shard.Shard, shard.Revision);
    }
}
