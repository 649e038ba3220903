using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Formats;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Integrity;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Core.Groups;

/// <summary>A data group's state machine: users' commands under their sessions, the group's configuration, and the shards that come and go with
/// it. Everything that decides an outcome is in the log or the store, so that replicas fed the same entries hold equal bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ShardGroupMachine : IGroupMachine
{
    /// <summary>Of earlier entries. Who misses one asks again some seconds later.</summary>
    private const int PassedLocksMax = 1_000;

    private readonly IOrderedStore store;
    private readonly GroupState state;
    private readonly KnownCoverages coverages = new();
    private IReadOnlyList<(Key Lock, LockHolder Holder)> passedLocks = [];

    /// <summary>Loads what is small; session tables follow at their shards' first commands.</summary>
    /// <exception cref="CoreFormatException">The store is another group's, or of another format.</exception>
    public ShardGroupMachine(GroupId group, IOrderedStore store)
    {
        this.store = store;
        using var snapshot = store.Snapshot();
        state = new GroupState(group, snapshot);
    }

    /// <summary>May be read from any thread.</summary>
    public ConfigNumber ConfigurationAt => state.Ownership.Number;

    /// <summary>Another object after each entry that changed it. May be read from any thread; as the newest applied entry left it.</summary>
    public HandOffView HandOffs => state.HandOffs;

    /// <summary>Of the newest applied entry. May be read from any thread.</summary>
    public LogTime LogTime => state.LogTime;

    /// <summary>The log time at which the first key expires that is stored and served; null: none does. May be read from any thread.</summary>
    internal LogTime? FirstExpiry => state.FirstExpiry;

    /// <summary>The log time from which on <see cref="FindUnfinished"/> finds something; null: there is nothing. May be read from any thread.</summary>
    internal LogTime? FirstUnfinished => state.FirstUnfinished;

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
        store.Write(batch);
        state.Publish();
        if (scope.Passed.Count > 0)
        {
            // Where nobody asks, nobody waits here.
            passedLocks = [.. passedLocks.TakeLast(PassedLocksMax), .. scope.Passed];
        }

        return results;
    }

    public StateCheckpoint Checkpoint() => state.Hashes.Checkpoint(store.Applied.Index);

    public RunningRecount BeginRecount() => state.Hashes.BeginRunningRecount();

    /// <summary>Answers a read without regard to keys that have expired since the newest entry.</summary>
    /// <param name="request">A read.</param>
    public KvReply Read(KvRequest request, IStoreSnapshot snapshot) => Read(request, snapshot, default);

    /// <summary>Answers a read from one snapshot, from any thread and while entries are applied.</summary>
    /// <param name="now">The group's log time, as the replica carries it on from its newest entry.</param>
    public KvReply Read(KvRequest request, IStoreSnapshot snapshot, LogTime now) =>
        KeyLocked.ToReleased(Serve(request, snapshot, now));

    /// <inheritdoc cref="Read(KvRequest, IStoreSnapshot)"/>
    public KvReply Read(Get request, IStoreSnapshot snapshot) => Read(request, snapshot, default);

    /// <summary>Always true: a client's watch is never held by a replica.</summary>
    [Obsolete("Replicas hold requests of an internal type."), EditorBrowsable(EditorBrowsableState.Never)]
    [SuppressMessage("Performance", "CA1822", Justification = "It was released as an instance member.")]
    public bool HasNews(Watch request) => true;

    /// <summary>Like <see cref="Read(KvRequest, IStoreSnapshot, LogTime)"/>, but may answer <see cref="KeyLocked"/>.
    /// </summary>
    internal KvReply Serve(KvRequest request, IStoreSnapshot snapshot, LogTime now) =>
        ShardRules.Read(request, new ShardReads(OwnershipAt(snapshot), snapshot, now) { Coverages = coverages });

    /// <summary>What lookups need of a snapshot. From any thread.</summary>
    internal IndexSource IndexSourceAt(IStoreSnapshot snapshot) =>
        new ShardReads(OwnershipAt(snapshot), snapshot, now: default) { Coverages = coverages }.AsIndexSource();

    /// <summary>Answers a get from the rows that are in memory. From any thread.</summary>
    /// <param name="reached">The index that the snapshot must have applied.</param>
    /// <returns><see cref="Found"/> or <see cref="NotFound"/>; null if it takes <see cref="Serve"/> to answer.</returns>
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

    /// <summary>Whether the shard has changed since the poll's position, or is no longer served here. From any thread.
    /// </summary>
    internal bool HasNews(PollChanges request) =>
        state.Ownership.ShardOf(request.Shard) is not { } served
        || served.Newest.Now > request.From.Of(served.Shard);

    /// <summary>Locks that came to somebody who waits for them, since it was last asked. The applying thread's.</summary>
    internal IReadOnlyList<(Key Lock, LockHolder Holder)> TakePassedLocks()
    {
        var taken = passedLocks;
        passedLocks = [];
        return taken;
    }

    /// <summary>The encoded command that removes keys which have expired and are still stored, as many as one takes. From any thread.</summary>
    /// <remarks>If there are none, it is the command that sweeps the index rows of shards that have left.</remarks>
    /// <param name="now">As in Read.</param>
    /// <param name="keysMax">At least one.</param>
    /// <returns>Null: there are none.</returns>
    public byte[]? FindExpired(IStoreSnapshot snapshot, LogTime now, int keysMax = RemoveExpired.KeysMax) =>
        ExpiryRules.Find(OwnershipAt(snapshot).Shards, now, keysMax, snapshot) is { IsEmpty: false } keys
            ? new RemoveExpired(keys).Encode()
            : IndexSweep.NextCommand(snapshot, keysMax);

    /// <summary>Transactions that nobody seems to go on with, for a region to finish. From any thread.</summary>
    /// <param name="now">As in Read.</param>
    internal IReadOnlyList<UnfinishedTransaction> FindUnfinished(IStoreSnapshot snapshot, LogTime now) =>
        OwnershipAt(snapshot) is var view ? TransactionWrites.Find(view.Shards, view.Limits, now, snapshot) : [];

    /// <summary>From any thread.</summary>
    public GroupStatus Status(IStoreSnapshot snapshot) => new(
        state.Group,
        OwnershipAt(snapshot).Number,
        snapshot.Applied,
        GroupRecord.LoadLogTime(snapshot),
        [.. ShardGenerations.Records(snapshot).Select(stored => ShardStatus.Of(stored.Shard, stored.Record)).OrderBy(shard => shard.Range.First)]);

    /// <summary>Everything of one shard as the snapshot has it. From any thread; the snapshot is the caller's to hold meanwhile.</summary>
    /// <returns>Null when the shard is not served here.</returns>
    public ShardExport? Export(ShardId shard, ClusterId cluster, IStoreSnapshot snapshot) =>
        Export(shard, cluster, snapshot, []);

    /// <summary>The same for the snapshot of a cut, with the transactions that had committed by then.</summary>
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

    /// <summary>From any thread.</summary>
    internal ImmutableArray<OwnedShard> ServedAt(IStoreSnapshot snapshot) => OwnershipAt(snapshot).Shards;

    /// <summary>Answers a <see cref="PullRows"/> or a <see cref="PullChanges"/> as the source. From any thread. The answer's rows end with the
    /// snapshot: it is encoded while that is held.</summary>
    /// <param name="log">As ReplicaLife.LogFor says. For a PullChanges, the entries after its Since, without gap: all that this replica has applied, or as many as it
    /// pleases. Null: the log begins later. The snapshot is taken after them.</param>
    /// <param name="bytesMax">Of the rows, as they are encoded; one there is whatever its size. At most <see cref="HandOffBounds.ChunkBytesMax"/>.</param>
    public HandOffMessage Answer(
        HandOffMessage pull, IStoreSnapshot snapshot, IReadOnlyList<Entry>? log, int bytesMax = HandOffBounds.ChunkBytesMax) => pull switch
        {
            PullRows rows => HandOffSource.Answer(rows, OwnershipAt(snapshot).Number, snapshot, hasLog: log is not null, bytesMax),
            PullChanges changes => HandOffSource.Answer(changes, OwnershipAt(snapshot), snapshot, log, bytesMax),
            _ => throw new ArgumentException("only rows and changes can be pulled", nameof(pull)),
        };

    /// <summary>A view is published before the batch that makes it true is written. So whoever holds a snapshot finds here either
    /// the view of its position, or a later one; then the snapshot itself is asked.</summary>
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

        // A row for each command; a session, a record and a hash for each shard; and the group's time and hash.
        scope.Batch.Reserve(results.Length + (3 * Math.Min(results.Length, state.Serving.Length)) + 2);
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = new ApplyResult(i, ApplyOne(content.Commands[i], content.FeatureLevel, entry.Index, scope));
        }

        state.Flush(scope);
        return ImmutableCollectionsMarshal.AsImmutableArray(results);
    }

    /// <summary>Bytes that are no command are refused and not thrown over: they would stop every replica, again at each start.</summary>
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
            GroupCommandKind.Configuration => ConfigurationStep.Apply(command.Configuration!, level, state, index, scope),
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

    /// <summary>Judged by whether the shard is Serving here, never by a number the request carries.</summary>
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
        return RestoreRules.Apply(restore, shard, shard.TimeAt(state.LogTime), state.Limits, scope).At(shard.Shard, shard.Revision);
    }
}
