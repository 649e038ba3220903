using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>The in-memory state of one generation of a shard, which is one period in which a group holds that shard. It
/// is a cache of the store.</summary>
/// <remarks>
/// <para>A generation is numbered by the configuration that assigns the shard to the group. If a shard returns before
/// its old copy is deleted, the group has several generations of it, each with its own rows.</para>
/// <para>A generation normally goes from staging to serving (<see cref="Install"/>) and then to frozen
/// (<see cref="Lose"/>). Whoever changes it must call <see cref="ShardGenerations.Touch"/>, so that <see cref="Flush"/>
/// writes its record at the end of the entry. Only the applying thread changes it.</para>
/// </remarks>
internal sealed class ShardGeneration(ShardId shard, ShardRecord record)
{
    private readonly byte[] sessionPrefix = StoreKeys.SessionPrefix(KeyspaceId.Default, shard, record.Generation);
    private readonly byte[] recordKey = StoreKeys.Shard(KeyspaceId.Default, shard, record.Generation);
    private SessionTable? sessions;
    private bool sessionsUsed;

    public ShardId Shard => shard;

    public ConfigNumber Generation { get; } = record.Generation;

    public RoutingRange Range { get; } = record.Range;

    public byte[] ValuePrefix { get; } = StoreKeys.ValuePrefix(KeyspaceId.Default, shard, record.Generation);

    /// <summary>Writes the shard's values and indexes them by expiry time. Only <see cref="WriteRow"/> and
    /// <see cref="TryWriteRun"/> may write through it.</summary>
    public ExpiryRows Values { get; } = new(StoreKeys.ExpiryPrefix(KeyspaceId.Default, shard, record.Generation));

    public byte[] LocksPrefix { get; } = StoreKeys.NamedLockPrefix(KeyspaceId.Default, shard, record.Generation);

    /// <summary>Writes the shard's named locks (<see cref="LockRow"/>) and indexes them by the time at which each
    /// passes on or is forgotten.</summary>
    public ExpiryRows Locks { get; } = new(StoreKeys.NamedLockTimePrefix(KeyspaceId.Default, shard, record.Generation));

    /// <summary>The history of changes that watches read.</summary>
    public ChangeRows Changes { get; } = new(
        StoreKeys.ChangesPrefix(KeyspaceId.Default, shard, record.Generation), record.Changes);

    public RecentValues Recent { get; } = new(record.Range, record.Revision);

    public RecentDeletions Deletions { get; } = new(record.Revision);

    public TransactionRows Transactions { get; } = new(
        StoreKeys.TransactionPrefix(StoreKeys.PreparedKind, KeyspaceId.Default, shard, record.Generation),
        StoreKeys.TransactionPrefix(StoreKeys.LockKind, KeyspaceId.Default, shard, record.Generation),
        StoreKeys.TransactionPrefix(StoreKeys.DecidedKind, KeyspaceId.Default, shard, record.Generation));

    public IndexOwner IndexOwner { get; private set; } = new(shard, record.Generation, record.Restarts);

    public ShardState State { get; private set; } = record.State;

    public ConfigNumber? LostAt { get; private set; } = record.LostAt;

    public GroupId? To { get; private set; } = record.To;

    public GroupId? From { get; } = record.From;

    public LogIndex FrozenAt { get; private set; } = record.FrozenAt;

    /// <summary>See <see cref="ShardRecord.TimeOffset"/>.</summary>
    public long TimeOffset { get; private set; } = record.TimeOffset;

    /// <summary>The progress of the copy from the previous owner. It is null before the copy begins and after it
    /// ends.</summary>
    public CopyCursor? Copy { get; private set; } = record.Copy;

    /// <summary>The revision of the shard's newest write; 0 before the first.</summary>
    public Revision Revision { get; private set; } = record.Revision;

    /// <summary>Publishes the revision to readers on any thread.</summary>
    public NewestRevision Newest { get; } = new();

    /// <summary>The progress of the newest restore into the shard, or null if there was none.</summary>
    public RestoreMark? Restored { get; private set; } = record.Restored;

    /// <inheritdoc cref="ShardRecord.RewoundAt"/>
    public Revision RewoundAt { get; private set; } = record.RewoundAt;

    /// <summary>Whether the current entry has changed this generation, so that it must be flushed.</summary>
    public bool IsTouched { get; set; }

    /// <summary>Whether the current entry has added or dropped copied rows. If so, the store's view of those rows and
    /// their hash is out of date.</summary>
    public bool HasStagedChanges { get; private set; }

    /// <summary>Returns the session table, and makes <see cref="Flush"/> write it and drop its expired
    /// sessions.</summary>
    public SessionTable Sessions(ApplyScope scope)
    {
        sessionsUsed = true;
        return LoadSessions(scope);
    }

    /// <summary>Gives access to the stored replies that are not cached in memory.</summary>
    public AnswerRows Answers(ApplyScope scope) => new(sessionPrefix, scope);

    /// <summary>Calls <see cref="SessionTable.KeptAnswer"/> without causing any change to the store.</summary>
    public KvReply? KeptAnswer(in CommandView command, LogTime time, StoreLimits limits, ApplyScope scope) =>
        LoadSessions(scope).KeptAnswer(command, time, limits);

    /// <summary>Converts the group's log time to the shard's own time, by which its sessions open and expire. The log
    /// times of different groups are unrelated, so the offset lets the shard's time continue when the shard
    /// moves.</summary>
    public LogTime TimeAt(LogTime logTime) => logTime.After(TimeOffset);

    /// <summary>Increments the shard's revision and returns the new value.</summary>
    public Revision AllocateRevision() => Revision = Revision.Next();

    /// <summary>Allocates a revision as the fencing token of a lock's new holder.</summary>
    public long AllocateLockToken(ReadOnlyMemory<byte> name)
    {
        var revision = AllocateRevision();
        Changes.Add(revision, new ShardChange(ChangesCodec.LockGiven, name, null));
        return revision.Value;
    }

    /// <summary>Saves the in-memory state that tentative writes change, for <see cref="Undo"/>. The writes themselves
    /// must go to a nested <see cref="ApplyScope"/>.</summary>
    public SavedShard Save() => new(Revision, Values.Saved, Changes.Added, Recent.Added);

    public void Undo(in SavedShard saved)
    {
        Revision = saved.Revision;
        Values.Saved = saved.Values;
        (Changes.Added, Recent.Added) = (saved.Changes, saved.Recent);
    }

    /// <summary>Stores <paramref name="head"/> followed by <paramref name="tail"/> under a new revision, and records
    /// the change for watches.</summary>
    /// <param name="stored">The store key of the value's row.</param>
    /// <param name="expiry">When the key expires, in the shard's time, or null if it never does.</param>
    public Revision Put(
        byte[] stored, ReadOnlySpan<byte> head, ReadOnlySpan<byte> tail, LogTime? expiry, ApplyScope scope)
    {
        var revision = AllocateRevision();
        var row = ValueRow.Write(revision, head, tail, expiry);
        WriteRow(stored, row, scope);
        Changes.Add(revision, new ShardChange(ChangeKind.Put, StoreKeys.KeyOf(stored), ValueRow.ValueOf(row)));
        return revision;
    }

    /// <summary>Deletes a key under a new revision, and records the change for watches. The key must exist.</summary>
    public Revision Delete(byte[] stored, ChangeKind why, ApplyScope scope)
    {
        var revision = AllocateRevision();
        WriteRow(stored, null, scope);
        Changes.Add(revision, new ShardChange(why, StoreKeys.KeyOf(stored), null));
        return revision;
    }

    /// <summary>Prepares the reads of the values that a command is going to compare, delete or index.</summary>
    public void ReadAhead(IEnumerable<ReadOnlyMemory<byte>> keys, ApplyScope scope) =>
        scope.Before.ReadAhead([.. keys.Select(key => StoreKeys.Value(ValuePrefix, key.Span))]);

    /// <summary>Writes a value's row and the index rows that are derived from it. It allocates no revision.</summary>
    /// <param name="row">The row as <see cref="ValueRow"/> encodes it, or null to delete it.</param>
    public void WriteRow(byte[] stored, byte[]? row, ApplyScope scope)
    {
        if (StoreKeys.KeyOf(stored) is var key && CollectionKeys.IsValue(key.Span, out _, out _))
        {
            var old = scope.TryGet(stored, out var there) ? there : default(ReadOnlyMemory<byte>?);
            IndexRows.Change(key.Span, old, row, IndexOwner, scope);
            Recent.Add(key, old, row is null ? default(ReadOnlyMemory<byte>?) : row);
        }

        if (row is null)
        {
            Values.Delete(stored, scope);
            Deletions.Add(key.Span, Revision);
        }
        else
        {
            Values.Put(stored, row, scope);
        }
    }

    /// <summary>Has the same result as <see cref="WriteRow"/> for each row of a run, at a fraction of the cost.
    /// </summary>
    /// <returns>False if nothing was written, because the run's range is not empty.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public bool TryWriteRun(SortedRun run, ApplyScope scope)
    {
        if (!scope.TryPutRun(run))
        {
            return false;
        }

        for (var place = 0; place < run.Count; place++)
        {
            var key = run.KeyAt(place);
            if (run.ExpiryAt(place) is { } expiry)
            {
                scope.PutNew(Values.AddToIndex(key, expiry), ExpiryRows.Row);
            }

            if (ReservedKeys.Contains(key) && CollectionKeys.IsValue(key, out _, out _))
            {
                IndexRows.Change(key, old: null, run.RowAt(place), IndexOwner, scope);
                Recent.AddUnknown();
            }
        }

        return true;
    }

    /// <summary>Invalidates the index rows that were derived from copied values. Call it when those values are
    /// deleted.</summary>
    public void DisownIndexRows() => IndexOwner = IndexOwner with { Restarts = IndexOwner.Restarts + 1 };

    /// <summary>Records the progress of a restore, and raises the shard's revision to at least the restore's
    /// base.</summary>
    public void RecordRestore(RestoreMark mark)
    {
        Restored = mark;
        Revision = Revision < mark.Base ? mark.Base : Revision;
    }

    /// <summary>Fences every actor that has recovered from the shard so far. Call it after raising the revision.
    /// </summary>
    public void RecordRewind(ApplyScope scope) =>
        RewoundAt = scope.Level >= FeatureLevels.Entities ? Revision : RewoundAt;

    /// <summary>Records that the current entry has added or dropped copied rows.</summary>
    /// <param name="copy">The progress of the copy, or null if it must start again.</param>
    public void RecordStaging(CopyCursor? copy)
    {
        Copy = copy;
        HasStagedChanges = true;
    }

    /// <summary>Records that a configuration gives the shard to another group. A serving generation freezes at once. A
    /// staging one freezes when <see cref="Install"/> completes it.</summary>
    public void Lose(ConfigNumber number, GroupId to, LogIndex at)
    {
        LostAt = number;
        To = to;
        if (State == ShardState.Serving)
        {
            Freeze(at);
        }
    }

    /// <summary>Ends a complete copy. The generation starts serving, or freezes if the shard has been given away
    /// meanwhile.</summary>
    /// <param name="logTime">This group's log time.</param>
    public void Install(HandOffManifest manifest, LogIndex at, LogTime logTime)
    {
        TimeOffset = manifest.IsShardTime ? manifest.Time.UnixMilliseconds - logTime.UnixMilliseconds : 0;
        Revision = manifest.Revision;
        Restored = manifest.Restored;
        RewoundAt = manifest.RewoundAt;
        if (manifest.ChangesUntil is { } until)
        {
            Changes.Keep(manifest.Revision, until, manifest.ChangesOmitParts);
        }

        Recent.AddUnknown();
        Deletions.AddUnknown(Revision);
        Copy = null;
        State = ShardState.Serving;
        if (LostAt is not null)
        {
            Freeze(at);
        }
    }

    /// <summary>A recovery has found this to be the shard's newest complete copy, so it is served here.</summary>
    /// <param name="floor">The shard's revision becomes at least this.</param>
    public void Reopen(Revision floor)
    {
        (State, LostAt, To, FrozenAt) = (ShardState.Serving, null, null, default);
        Revision = Revision < floor ? floor : Revision;
        Recent.AddUnknown();
        Deletions.AddUnknown(Revision);
    }

    /// <summary>Ends an incomplete copy with the rows that it has, because a recovery has found no complete copy of the
    /// shard.</summary>
    /// <param name="time">The time from which the shard's own time continues.</param>
    /// <param name="logTime">This group's log time.</param>
    public void KeepUnfinished(Revision revision, LogTime time, LogTime logTime) =>
        (Revision, TimeOffset, Copy) = (revision, time.UnixMilliseconds - logTime.UnixMilliseconds, null);

    /// <summary>Adds the generation's pending changes and its record to the batch, at the end of an entry that touched
    /// it.</summary>
    /// <param name="logTime">This group's log time.</param>
    public void Flush(LogTime logTime, StoreLimits limits, ApplyScope scope)
    {
        var batch = scope.Batch;
        Values.Flush(scope);
        Locks.Flush(scope);
        Changes.Flush(TimeAt(logTime), batch);
        Recent.Flush(Revision);
        IsTouched = false;
        HasStagedChanges = false;

        // Expired sessions are dropped only by an entry that has used the session table. It is not enough that the
        // table is in memory, because that depends on when the replica started, so replicas would diverge.
        if (sessionsUsed)
        {
            sessionsUsed = false;
            LoadSessions(scope).Flush(TimeAt(logTime), limits, batch);
        }

        if (State != ShardState.Serving)
        {
            sessions = null;
        }

        Newest.Publish(Revision, Transactions.HasLocks, batch.Applied.Index);
        batch.Put(recordKey, ToRecord().Encode());
    }

    private SessionTable LoadSessions(ApplyScope scope)
    {
        sessions ??= SessionTable.Load(sessionPrefix, scope.Before, Answers(scope));
        sessions.Disk = Answers(scope);
        return sessions;
    }

    private ShardRecord ToRecord() => new(State, Generation, Range, Revision, Restored)
    {
        LostAt = LostAt,
        To = To,
        From = From,
        Copy = Copy,
        FrozenAt = FrozenAt,
        TimeOffset = TimeOffset,
        Changes = Changes.Kept,
        Restarts = IndexOwner.Restarts,
        RewoundAt = RewoundAt,

        // The locks of a staging copy are loaded only at its installation, or when a replica restarts. Ignoring them
        // until the installation keeps this record equal on all replicas.
        HasLocks = State != ShardState.Staging && Transactions.HasLocks,
    };

    private void Freeze(LogIndex at)
    {
        State = ShardState.Frozen;
        FrozenAt = at;
    }
}

/// <summary>The in-memory state of a generation that <see cref="ShardGeneration.Undo"/> restores after tentative
/// writes.</summary>
internal readonly record struct SavedShard(
    Revision Revision, (byte[]? Start, bool IsFirstGone) Values, int Changes, int Recent);
