using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Sessions;

/// <summary>Keeps the sessions of one shard, which deduplicate retries so that each write is applied at most
/// once.</summary>
/// <remarks>
/// <para>There are three kinds of session. A region's session holds the replies to many writes, and discards them as
/// its low-water mark rises. An "identified" session is a single write with a request ID, and expires and moves like
/// any other. A "numbered" session belongs to a client that gives every write an ID only to be able to retry it, and
/// also numbers its writes (<see cref="WriteNumber"/>). Its replies are discarded as soon as the client acknowledges
/// them.</para>
/// <para>No client acknowledges the reply of an identified session, so it stays for the whole session lifetime. Only a
/// limited number of them are held here, and the others are in <see cref="IAnswerRows"/>. Evicting the oldest instead
/// would let a late retry be applied twice.</para>
/// <para>The table is part of the replicated state, so it must behave identically on every replica. Only the thread
/// that applies the log uses it, and it is loaded whole from the store at first use. For each write,
/// <c>ShardCommands</c> calls <see cref="Check"/>, and then <see cref="Remember"/> if it has executed the write. At the
/// end of the log entry, <see cref="Flush"/> writes each changed session once.</para>
/// </remarks>
internal sealed class SessionTable(byte[] prefix, IAnswerRows disk)
{
    /// <summary>The most expired sessions that one log entry removes from one shard, plus one for each reply that it
    /// put on disk. This bounds the work, and must be the same on every replica.</summary>
    internal const int ExpiredPerEntryMax = 256;

    /// <summary>Once a session's stored replies hold this many bytes of values, a new write is answered with
    /// <see cref="Busy"/>. The last reply may exceed the limit by one value. Examples of such values are the previous
    /// value of a PutHash and the value that failed a condition.</summary>
    /// <remarks>This is a constant of <see cref="FeatureLevels.ConditionalWrites"/> and not one of the cluster's
    /// limits, because the first feature level fixed the set of those.</remarks>
    internal const int ReplyValueBytesMax = 1 << 20;

    /// <summary>The limit on stored value bytes for all identified sessions together, below
    /// <see cref="FeatureLevels.AnswersOnDisk"/>.</summary>
    internal const int IdentifiedValueBytesMax = 16 << 20;

    /// <summary>From <see cref="FeatureLevels.AnswersOnDisk"/> on, the limits for identified sessions are divided by
    /// this number, and replies beyond them go to disk. That leaves 1,024 replies in memory by default, so a shard with
    /// few of them never has to search its disk for an ID.</summary>
    internal const int InMemoryDivisor = 64;

    /// <summary>The limit on stored value bytes for all numbered sessions together. Beyond it a reply is returned but
    /// not stored, and a retry of that write is rejected.</summary>
    internal const int NumberedValueBytesMax = 16 << 20;

    /// <summary>Once a numbered session stores this many replies, a new write is answered with <see cref="Busy"/>. A
    /// client that comes close to the limit begins a new session.</summary>
    internal const int NumberedRepliesMax = 4096;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>The retry delay to suggest when only the expiry of sessions can free capacity.</summary>
    private static readonly TimeSpan IdentifiedRetryAfter = TimeSpan.FromMinutes(1);

    private readonly Dictionary<SessionKey, SessionReplies> sessions = [];

    /// <summary>Maps the name of each write with an ID to the newest session that has its reply, which may be a
    /// numbered one. An expired session can still be in the table when the ID is used again.</summary>
    private readonly Dictionary<SessionId, SessionKey> identified = [];

    /// <summary>The newest session of each client that numbers its writes.</summary>
    private readonly Dictionary<SessionId, SessionKey> numbered = [];
    private readonly SortedSet<SessionKey> byAge = [];
    private readonly List<SessionKey> touched = [];
    private int identifiedCount;
    private long identifiedValueBytes;
    private int numberedCount;
    private long numberedValueBytes;

    /// <summary>The key of the oldest reply that was on disk before the current entry; null if there was
    /// none.</summary>
    private SessionKey? oldestOnDisk;

    /// <summary>The keys of the replies that the current entry has put on disk.</summary>
    private readonly List<SessionKey> newOnDisk = [];

    /// <summary>The replies on disk. The shard sets this before each log entry uses the table.</summary>
    public IAnswerRows Disk { get; set; } = disk;

    public static SessionTable Load(byte[] prefix, IStoreSnapshot snapshot, IAnswerRows disk)
    {
        var oldest = disk.From(null).Cast<SessionKey?>().FirstOrDefault();
        var table = new SessionTable(prefix, disk) { oldestOnDisk = oldest };
        foreach (var (key, row) in snapshot.Scan(prefix, StoreKeys.AnswerPrefix(prefix)))
        {
            var session = StoreKeys.SessionOf(key.Span);
            table.Add(session, SessionReplies.Decode(row));
        }

        return table;
    }

    /// <summary>Checks a command's stamp for a duplicate, an invalid or expired session, and a full table. It may open
    /// the session and raise its low-water mark.</summary>
    /// <returns>The stored reply or a refusal. Null means that the command is new: the caller may execute it, and must
    /// then call <see cref="Remember"/>.</returns>
    public KvReply? Check(in CommandView command, LogTime now, StoreLimits limits, int level)
    {
        if (command.Name is { } name && CheckNumbered(command, name, now, limits) is { } known)
        {
            return known;
        }

        if (Refusal(command.Session.OpenedAt, now, limits) is { } reason)
        {
            return Rejections.Of(reason);
        }

        if (command.Sequence < 1 || command.LowWater < 0 || command.LowWater >= command.Sequence)
        {
            return Rejections.Of(RejectReason.Malformed);
        }

        if (command is { Digest: { } digest, Name: null })
        {
            return CheckIdentified(command, digest, now, limits, level);
        }

        if (!sessions.TryGetValue(command.Session, out var session))
        {
            var isNumbered = command.Name is not null;
            if ((isNumbered ? numberedCount : sessions.Count - identifiedCount - numberedCount) >= limits.SessionsMax)
            {
                return new Busy(isNumbered ? IdentifiedRetryAfter : RetryAfter);
            }

            session = new SessionReplies(isNumbered: isNumbered);
            Add(command.Session, session);
            Touch(command.Session, session);
        }

        if (session.IsNumbered != command.Name is not null)
        {
            return Rejections.Of(RejectReason.Malformed);
        }

        if (command.LowWater > session.LowWater)
        {
            Forget(command.Session, session, command.LowWater);
            session.RaiseLowWater(command.LowWater);
            Touch(command.Session, session);
        }

        if (command.Sequence <= session.LowWater)
        {
            return Rejections.Of(RejectReason.SessionWindow);
        }

        if (session.IsNumbered)
        {
            return session.Count >= NumberedRepliesMax ? new Busy(RetryAfter) : null;
        }

        if (session.TryGet(command.Sequence, out var reply))
        {
            return reply.ToReply();
        }

        return session.Count >= limits.SessionRepliesMax || !HasCapacityForValue(command, session, level)
            ? new Busy(RetryAfter)
            : null;
    }

    /// <summary>Whether the session can take another reply. A session discards no reply until its oldest write is
    /// answered. So that write must get through a full session, and so must the step that unlocks a key for which it
    /// may be waiting.</summary>
    private static bool HasCapacityForValue(in CommandView command, SessionReplies session, int level) =>
        session.ValueBytes < ReplyValueBytesMax
        || (level >= FeatureLevels.ParallelCommits
            && (command.Sequence == session.LowWater + 1 || command.Request.Step?.Kind == StepKind.Resolve));

    /// <summary>Returns the reply that <see cref="Check"/> would give to a write that was applied before, without
    /// changing anything.</summary>
    /// <returns>Null if no reply is stored for this write.</returns>
    public KvReply? KeptAnswer(in CommandView command, LogTime now, StoreLimits limits)
    {
        if (command.Digest is { } digest)
        {
            return ReplyToRetry(command.Request, command.Name ?? command.Session.Session, digest, now, limits);
        }

        return Refusal(command.Session.OpenedAt, now, limits) is null
            && sessions.TryGetValue(command.Session, out var session) && session.TryGet(command.Sequence, out var reply)
            ? reply.ToReply()
            : null;
    }

    /// <summary>Whether no request has this name, and the table has capacity for its reply. A reply under a
    /// <see cref="ReservedId"/> is stored even if the table has filled up since, because its transaction may have
    /// committed.</summary>
    public bool CanReserve(SessionId name, LogTime now, StoreLimits limits, int level) =>
        !IsFullOfIds(limits, level) && AnswerOf(name, now, limits) is null;

    /// <summary>Whether the write that this one must follow has been decided, or was abandoned by its sender.</summary>
    public bool IsInOrder(in CommandView command) => command.After == 0
        || (sessions.TryGetValue(command.Session, out var session)
            && (command.After <= session.LowWater || session.TryGet(command.After, out _)));

    /// <summary>Whether the command's writer has been revoked. A revocation is stored as a request with the writer's
    /// ID, so it moves with the shard and is kept for a session's lifetime. No connection delays a write for that
    /// long.</summary>
    public bool IsRevoked(in CommandView command) => command is { Writer: { } writer, IsRevocation: false }
        && (identified.ContainsKey(new SessionId(writer))
            || identified.ContainsKey(new SessionId(MemberId.OfWriter(writer).Value)));

    /// <summary>Stores the reply to a command that <see cref="Check"/> found to be new.</summary>
    public void Remember(in CommandView command, StoredReply reply, StoreLimits limits, int level)
    {
        if (command is { Digest: { } digest, Name: null })
        {
            var identity = new SessionReplies(digest);
            identity.Add(command.Sequence, reply);
            if (level >= FeatureLevels.AnswersOnDisk && !command.IsRevocation && !FitsInMemory(identity, limits))
            {
                Disk.Put(command.Session, identity.Encode());
                newOnDisk.Add(command.Session);
                return;
            }

            Add(command.Session, identity);
            Touch(command.Session, identity);
            return;
        }

        var session = sessions[command.Session];
        if (command is { Digest: { } own, Name: { } name })
        {
            var room = Math.Min(ReplyValueBytesMax - session.ValueBytes, NumberedValueBytesMax - numberedValueBytes);
            var kept = reply.Value.Length <= room ? reply : StoredReply.Rejected(RejectReason.SessionWindow);
            session.Add(command.Sequence, kept, (name, own));
            numberedValueBytes += kept.Value.Length;
            identified[name] = command.Session;
        }
        else
        {
            // A full session keeps no further value, because its row must fit into a piece of a hand-off.
            var isKept = reply.Value.IsEmpty || session.ValueBytes < ReplyValueBytesMax;
            session.Add(command.Sequence, isKept ? reply : StoredReply.Rejected(RejectReason.SessionWindow));
        }

        Touch(command.Session, session);
    }

    /// <summary>Ends a log entry: removes expired sessions, and then writes each changed session once.</summary>
    public void Flush(LogTime now, StoreLimits limits, StoreBatch batch)
    {
        RemoveExpired(now, limits, batch);
        foreach (var key in touched)
        {
            if (sessions.TryGetValue(key, out var session))
            {
                session.Touched = false;
                batch.Put(StoreKeys.Session(prefix, key), session.Encode());
            }
        }

        touched.Clear();
    }

    /// <summary>Removes expired sessions and replies on disk in one common order, oldest first, so the oldest that
    /// remains tells the target of a shard move which ones are gone. An entry can remove more than it has added, so the
    /// removals keep up with any load.</summary>
    private void RemoveExpired(LogTime now, StoreLimits limits, StoreBatch batch)
    {
        using var onDisk = (IsExpired(oldestOnDisk) ? Disk.From(oldestOnDisk).Skip(1) : []).GetEnumerator();
        for (var left = ExpiredPerEntryMax + newOnDisk.Count; left > 0; left--)
        {
            SessionKey? inMemory = byAge.Count > 0 ? byAge.Min : null;
            if (oldestOnDisk is { } answer && IsExpired(answer) && !(inMemory?.CompareTo(answer) < 0))
            {
                Disk.Delete(answer);
                oldestOnDisk = onDisk.MoveNext() ? onDisk.Current : null;
            }
            else if (inMemory is { } session && IsExpired(session))
            {
                Remove(session);
                batch.Delete(StoreKeys.Session(prefix, session));
            }
            else
            {
                break;
            }
        }

        foreach (var added in newOnDisk)
        {
            oldestOnDisk = oldestOnDisk?.CompareTo(added) < 0 ? oldestOnDisk : added;
        }

        newOnDisk.Clear();

        bool IsExpired(SessionKey? key) =>
            key is { OpenedAt: var time } && Refusal(time, now, limits) == RejectReason.SessionExpired;
    }

    /// <summary>Checks a write with an ID. It is a session of its own, which opens when the write is first applied, and
    /// which a retry names by the ID alone. Each kind of session has its own limit, so these never crowd out the other
    /// kinds.</summary>
    private KvReply? CheckIdentified(
        in CommandView command, RequestDigest digest, LogTime now, StoreLimits limits, int level) =>
        ReplyToRetry(command.Request, command.Session.Session, digest, now, limits)
            ?? (IsFullOfIds(limits, level) && !command.IsRevocation && command.Request.Step?.Reserved is null
                ? new Busy(IdentifiedRetryAfter)
                : null);

    private bool IsFullOfIds(StoreLimits limits, int level) => level < FeatureLevels.AnswersOnDisk
        && (identifiedCount >= limits.SessionsMax || identifiedValueBytes >= IdentifiedValueBytesMax);

    private bool FitsInMemory(SessionReplies answer, StoreLimits limits) =>
        identifiedCount < limits.SessionsMax / InMemoryDivisor
        && identifiedValueBytes + answer.ValueBytes <= IdentifiedValueBytesMax / InMemoryDivisor;

    /// <summary>Finds the stored reply to a write with an ID. The disk is searched at any feature level, because a
    /// retry may come through a node that has not heard of the raised level yet.</summary>
    /// <returns>Null if no write of this name was answered within the lifetime.</returns>
    private KeptReply? AnswerOf(SessionId name, LogTime now, StoreLimits limits)
    {
        if (identified.TryGetValue(name, out var key)
            && Refusal(key.OpenedAt, now, limits) != RejectReason.SessionExpired)
        {
            return sessions[key].Find(name);
        }

        return (oldestOnDisk is not null || newOnDisk.Count > 0) && Disk.Find(name) is var (stored, answer)
            && Refusal(stored.OpenedAt, now, limits) != RejectReason.SessionExpired
                ? answer.Find(name)
                : null;
    }

    /// <summary>Checks a numbered write. Its session is found by the client's ID alone, because the client may write
    /// through any node. A shard has one live session for each client, and answers a command that names another opening
    /// time with the correct one.</summary>
    /// <returns>Null if the checks for ordinary sessions are to follow.</returns>
    private KvReply? CheckNumbered(in CommandView command, SessionId name, LogTime now, StoreLimits limits) =>
        command.Digest is not { } digest ? Rejections.Of(RejectReason.Malformed)
        : ReplyToRetry(command.Request, name, digest, now, limits) is { } known ? known
        : numbered.TryGetValue(command.Session.Session, out var opened) && opened != command.Session
            && Refusal(opened.OpenedAt, now, limits) != RejectReason.SessionExpired
            ? Rejections.Of(RejectReason.SessionInFuture) with { ShardTime = opened.OpenedAt }
        : null;

    /// <returns>The stored reply, a rejection if the ID was used for a different request, or null if no write with this
    /// name is known.</returns>
    private KvReply? ReplyToRetry(
        in RequestView request, SessionId name, RequestDigest digest, LogTime now, StoreLimits limits)
    {
        if (AnswerOf(name, now, limits) is not { } known)
        {
            return null;
        }

        var kept = known.Reply.ToReply();
        if (known.Identity!.Value.Digest == digest)
        {
            return kept;
        }

        var reason = MayBeRetryOfAttempt(request, kept) ? RejectReason.FeatureLevel : RejectReason.RequestIdReused;
        return Rejections.Of(reason);
    }

    /// <summary>
    /// Whether the request commits by the earlier rules a transaction whose id a newer coordinator has used. The two
    /// make different digests, so this may be a retry through a node that has not heard of the raised level yet.
    /// </summary>
    private static bool MayBeRetryOfAttempt(in RequestView request, KvReply kept) =>
        request.Step is { Kind: StepKind.Commit, IsAttempt: false, Keys.Count: > 0 }
        && (kept is Rejected { Reason: RejectReason.LockLost }
            || (kept is StepDone done && StepResult.Of(done).Attempt is not null));

    /// <summary>Removes a numbered session's replies up to this sequence number from the index by name and from the
    /// byte count.</summary>
    private void Forget(SessionKey key, SessionReplies session, long sequence)
    {
        if (session.IsNumbered)
        {
            foreach (var reply in session.UpTo(sequence))
            {
                numberedValueBytes -= reply.Reply.Value.Length;
                if (reply.Identity is var (name, _) && identified.GetValueOrDefault(name) == key)
                {
                    identified.Remove(name);
                }
            }
        }
    }

    private void Add(SessionKey key, SessionReplies session)
    {
        sessions.Add(key, session);
        byAge.Add(key);
        if (session.IsNumbered)
        {
            numbered[key.Session] = key;
            numberedCount++;
            numberedValueBytes += session.ValueBytes;
            foreach (var reply in session.UpTo(long.MaxValue))
            {
                identified[reply.Identity!.Value.Name] = key;
            }
        }
        else if (session.Digest is not null)
        {
            // Sessions are loaded and added in the order of their opening, so a later one with the same ID is newer.
            identified[key.Session] = key;
            identifiedCount++;
            identifiedValueBytes += session.ValueBytes;
        }
    }

    private void Remove(SessionKey key)
    {
        byAge.Remove(key);
        sessions.Remove(key, out var session);
        Forget(key, session!, long.MaxValue);
        if (session!.IsNumbered)
        {
            numberedCount--;
            if (numbered[key.Session] == key)
            {
                numbered.Remove(key.Session);
            }
        }
        else if (session.Digest is not null)
        {
            identifiedCount--;
            identifiedValueBytes -= session.ValueBytes;
            if (identified[key.Session] == key)
            {
                identified.Remove(key.Session);
            }
        }
    }

    /// <summary>Checks a session's opening time. Only the time decides, and never whether the table still holds the
    /// session, so a session that was removed is refused instead of being mistaken for a new one.</summary>
    private static RejectReason? Refusal(LogTime openedAt, LogTime now, StoreLimits limits)
    {
        if (openedAt.UnixMilliseconds < 0)
        {
            return RejectReason.Malformed;
        }

        var age = now.UnixMilliseconds - openedAt.UnixMilliseconds;
        var lifetime = (long)limits.SessionLifetime.TotalMilliseconds;
        if (age > lifetime)
        {
            return RejectReason.SessionExpired;
        }

        return age < -lifetime ? RejectReason.SessionInFuture : null;
    }

    private void Touch(SessionKey key, SessionReplies session)
    {
        if (!session.Touched)
        {
            session.Touched = true;
            touched.Add(key);
        }
    }
}
