using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>What the apply path keeps in memory of one group's time with one shard; the store stays the truth. A group can have several of one
/// shard at once: from one that it gave away and has back, the data of each is its own.</summary>
internal sealed class ShardGeneration(ShardId shard, ShardRecord record)
{
    private readonly byte[] sessionPrefix = StoreKeys.SessionPrefix(KeyspaceId.Default, shard, record.Generation);
    private readonly byte[] recordKey = StoreKeys.Shard(KeyspaceId.Default, shard, record.Generation);
    private SessionTable? sessions;
    private bool sessionsJudged;

    public ShardId Shard => shard;

    public ConfigNumber Generation { get; } = record.Generation;

    public RoutingRange Range { get; } = record.Range;

    public byte[] ValuePrefix { get; } = StoreKeys.ValuePrefix(KeyspaceId.Default, shard, record.Generation);

    /// <summary>The values by the times at which they expire. Only <see cref="WriteRow"/> may write through it.
    /// </summary>
    public ExpiryRows Values { get; } = new(StoreKeys.ExpiryPrefix(KeyspaceId.Default, shard, record.Generation));

    public byte[] LocksPrefix { get; } = StoreKeys.NamedLockPrefix(KeyspaceId.Default, shard, record.Generation);

    /// <summary>As <see cref="LockRow"/>; each has a time at which somebody has to see after it.</summary>
    public ExpiryRows Locks { get; } = new(StoreKeys.NamedLockTimePrefix(KeyspaceId.Default, shard, record.Generation));

    /// <summary>What watchers are told.</summary>
    public ChangeRows Changes { get; } = new(StoreKeys.ChangesPrefix(KeyspaceId.Default, shard, record.Generation), record.Changes);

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

    /// <summary>As <see cref="ShardRecord.TimeOffset"/>.</summary>
    public long TimeOffset { get; private set; } = record.TimeOffset;

    /// <summary>How far the copy has come; null when it has not begun, and when there is none.</summary>
    public CopyCursor? Copy { get; private set; } = record.Copy;

    /// <summary>The revision of the shard's newest write; 0 before the first.</summary>
    public Revision Revision { get; private set; } = record.Revision;

    /// <summary>For readers on any thread.</summary>
    public NewestRevision Newest { get; } = new();

    /// <summary>The newest restore into the shard; null when there was none.</summary>
    public RestoreMark? Restored { get; private set; } = record.Restored;

    /// <summary>The entry being applied has changed the generation.</summary>
    public bool IsTouched { get; set; }

    /// <summary>The entry being applied has brought or dropped copied rows: what the store says of them, their hash included, holds no more.</summary>
    public bool IsStagedTo { get; private set; }

    public SessionTable Sessions(ApplyScope scope)
    {
        sessionsJudged = true;
        return LoadSessions(scope);
    }

    /// <summary>The answers that are on disk alone.</summary>
    public AnswerRows Answers(ApplyScope scope) => new(sessionPrefix, scope);

    /// <summary>As <see cref="SessionTable.KeptAnswer"/>. It changes nothing in the store.</summary>
    public KvReply? KeptAnswer(in CommandView command, LogTime time, StoreLimits limits, ApplyScope scope) =>
        LoadSessions(scope).KeptAnswer(command, time, limits);

    /// <summary>The shard's own time, by which its sessions open and expire. It goes forward with its group's log time, and on from where it was when the
    /// shard comes to another group, whose log time may be anything.</summary>
    public LogTime TimeAt(LogTime logTime) => logTime.After(TimeOffset);

    public Revision TakeRevision() => Revision = Revision.Next();

    /// <summary>For a new holder.</summary>
    public long TakeLockToken(ReadOnlyMemory<byte> name)
    {
        var revision = TakeRevision();
        Changes.Add(revision, new ShardChange(ChangesCodec.LockGiven, name, null));
        return revision.Value;
    }

    /// <summary>Before writes that may have to be undone. The writes themselves go to an <see cref="ApplyScope"/> of their own.</summary>
    public SavedShard Save() => new(Revision, Values.Saved, Changes.Added);

    public void Undo(in SavedShard saved)
    {
        Revision = saved.Revision;
        Values.Saved = saved.Values;
        Changes.Added = saved.Changes;
    }

    /// <param name="stored">The key of the value's row.</param>
    /// <param name="expiry">In the shard's time; null: the key stays.</param>
    public Revision Put(byte[] stored, ReadOnlySpan<byte> head, ReadOnlySpan<byte> tail, LogTime? expiry, ApplyScope scope)
    {
        var revision = TakeRevision();
        var row = ValueRow.Write(revision, head, tail, expiry);
        WriteRow(stored, row, scope);
        Changes.Add(revision, new ShardChange(ChangeKind.Put, StoreKeys.KeyOf(stored), ValueRow.ValueOf(row)));
        return revision;
    }

    /// <summary>Of a key that is there.</summary>
    public Revision Delete(byte[] stored, ChangeKind why, ApplyScope scope)
    {
        var revision = TakeRevision();
        WriteRow(stored, null, scope);
        Changes.Add(revision, new ShardChange(why, StoreKeys.KeyOf(stored), null));
        return revision;
    }

    /// <summary>Writes a value's row and the rows that follow from it. It takes no revision.</summary>
    /// <param name="row">As <see cref="ValueRow"/>; null deletes it.</param>
    public void WriteRow(byte[] stored, byte[]? row, ApplyScope scope)
    {
        IndexRows.Change(stored, row, IndexOwner, scope);
        if (row is null)
        {
            Values.Delete(stored, scope);
        }
        else
        {
            Values.Put(stored, row, scope);
        }
    }

    /// <summary>The copied values are deleted, so the index rows that were derived from them count no longer.</summary>
    public void DisownIndexRows() => IndexOwner = IndexOwner with { Restarts = IndexOwner.Restarts + 1 };

    /// <summary>A restore has begun or gone on: the shard's revision is never below its base.</summary>
    public void Take(RestoreMark mark)
    {
        Restored = mark;
        Revision = Revision < mark.Base ? mark.Base : Revision;
    }

    /// <param name="copy">Null: it has to begin again.</param>
    public void Staged(CopyCursor? copy)
    {
        Copy = copy;
        IsStagedTo = true;
    }

    /// <summary>Another configuration gives the shard to another group. What is served is frozen at once; what is staged is installed first.</summary>
    public void Lose(ConfigNumber number, GroupId to, LogIndex at)
    {
        LostAt = number;
        To = to;
        if (State == ShardState.Serving)
        {
            Freeze(at);
        }
    }

    /// <summary>The copy is whole.</summary>
    /// <param name="logTime">Of this group.</param>
    public void Install(HandOffManifest manifest, LogIndex at, LogTime logTime)
    {
        TimeOffset = manifest.IsShardTime ? manifest.Time.UnixMilliseconds - logTime.UnixMilliseconds : 0;
        Revision = manifest.Revision;
        Restored = manifest.Restored;
        if (manifest.ChangesUntil is { } until)
        {
            Changes.Keep(manifest.Revision, until, manifest.ChangesOmitParts);
        }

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
    }

    /// <summary>A recovery has found no complete copy of the shard, so this one ends where it is.</summary>
    /// <param name="time">The shard's own time, from which it goes on.</param>
    /// <param name="logTime">Of this group.</param>
    public void KeepUnfinished(Revision revision, LogTime time, LogTime logTime) =>
        (Revision, TimeOffset, Copy) = (revision, time.UnixMilliseconds - logTime.UnixMilliseconds, null);

    /// <summary>Ends an entry.</summary>
    /// <param name="logTime">Of this group.</param>
    public void Flush(LogTime logTime, StoreLimits limits, ApplyScope scope)
    {
        var batch = scope.Batch;
        Values.Flush(scope);
        Locks.Flush(scope);
        Changes.Flush(TimeAt(logTime), batch);
        IsTouched = false;
        IsStagedTo = false;

        // Only an entry that had a session judged forgets those that have expired: whether the table is in memory besides depends on when the
        // replica was started.
        if (sessionsJudged)
        {
            sessionsJudged = false;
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

        // Of a copy nothing is known until it is installed, but to a replica that was started meanwhile.
        HasLocks = State != ShardState.Staging && Transactions.HasLocks,
    };

    private void Freeze(LogIndex at)
    {
        State = ShardState.Frozen;
        FrozenAt = at;
    }
}

/// <summary>What a generation keeps in memory of its writes' effects.</summary>
internal readonly record struct SavedShard(Revision Revision, (byte[]? Start, bool IsFirstGone) Values, int Changes);
