using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Sessions;

/// <summary>The sessions of one shard: makes writes at most once. Loaded whole from the store at the shard's first
/// command; each session that an entry touches is written once, when the entry ends.</summary>
/// <remarks>A write with an ID is a session of one request, so it expires and moves like any other. Nobody says that
/// its answer is no longer needed, so it stays for the whole lifetime. Only the first answers are held here, and the
/// others are in <see cref="IAnswerRows"/>. Forgetting the oldest instead would let a late retry be applied twice.
/// <para>A client that gives every write an ID, only to be able to retry it, also numbers its writes
/// (<see cref="WriteNumber"/>). They are one session, whose answers are forgotten as soon as they have arrived.</para>
/// </remarks>
internal sealed class SessionTable(byte[] prefix, IAnswerRows disk)
{
    /// <summary>Expired sessions removed by one entry from one shard: bounds the step, and is the same on every replica.</summary>
    internal const int ExpiredPerEntryMax = 256;

    /// <summary>Value bytes in one session's kept replies, at which a new sequence is answered Busy; the last reply may pass it, by
    /// one value. A reply with a value is the previous one's of a PutHash or a refused condition's.</summary>
    /// <remarks>A constant of <see cref="FeatureLevels.ConditionalWrites"/> and no limit of the cluster: the first level has fixed those.</remarks>
    internal const int ReplyValueBytesMax = 1 << 20;

    /// <summary>The same for all requests with IDs together, below <see cref="FeatureLevels.AnswersOnDisk"/>.</summary>
    internal const int IdentifiedValueBytesMax = 16 << 20;

    /// <summary>From that level on, answers go to the disk beyond this fraction of the earlier limits. That is 1,024
    /// answers by default, so a shard with few of them never has to search its disk for an ID.</summary>
    internal const int InMemoryShare = 64;

    /// <summary>The same for all clients that number their writes. Beyond it an answer is given and not kept: who asks for it again is told so.</summary>
    internal const int NumberedValueBytesMax = 16 << 20;

    /// <summary>Answers that a numbered session keeps, at which a new write is answered Busy. A client that comes near begins another session.</summary>
    internal const int NumberedRepliesMax = 4096;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>Where only time makes room.</summary>
    private static readonly TimeSpan IdentifiedRetryAfter = TimeSpan.FromMinutes(1);

    private readonly Dictionary<SessionKey, SessionReplies> sessions = [];

    /// <summary>The newest session of each request with an id, which may be that of a client. One that has expired can still be in the table when the id comes again.</summary>
    private readonly Dictionary<SessionId, SessionKey> identified = [];

    /// <summary>The newest session of each client that numbers its writes.</summary>
    private readonly Dictionary<SessionId, SessionKey> numbered = [];
    private readonly SortedSet<SessionKey> byAge = [];
    private readonly List<SessionKey> touched = [];
    private int identifiedCount;
    private long identifiedValueBytes;
    private int numberedCount;
    private long numberedValueBytes;

    /// <summary>The oldest answer that was on disk before this entry. Null if none was.</summary>
    private SessionKey? oldestOnDisk;

    /// <summary>The answers that this entry has put on disk.</summary>
    private readonly List<SessionKey> newOnDisk = [];

    /// <summary>Set before each entry uses the table.</summary>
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

    /// <summary>Judges a stamp. Null: the command is new and must be done, and <see cref="Remember"/> be called for it.</summary>
    public KvReply? Judge(in CommandView command, LogTime now, StoreLimits limits, int level)
    {
        if (command.Name is { } name && JudgeNumbered(command, name, now, limits) is { } known)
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
            return JudgeIdentified(command, digest, now, limits, level);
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

        return session.Count >= limits.SessionRepliesMax || !HasRoomForValue(command, session, level)
            ? new Busy(RetryAfter)
            : null;
    }

    /// <summary>A session forgets no reply until its oldest write is answered. So that write must get through a full
    /// session, and so must the step that unlocks a key for which it may be waiting.</summary>
    private static bool HasRoomForValue(in CommandView command, SessionReplies session, int level) =>
        session.ValueBytes < ReplyValueBytesMax
        || (level >= FeatureLevels.ParallelCommits
            && (command.Sequence == session.LowWater + 1 || command.Request.Step?.Kind == StepKind.Resolve));

    /// <summary>What <see cref="Judge"/> would answer to a write that was applied before. Changes nothing.</summary>
    /// <returns>Null: no answer is kept for this write.</returns>
    public KvReply? KeptAnswer(in CommandView command, LogTime now, StoreLimits limits)
    {
        if (command.Digest is { } digest)
        {
            return Known(command.Request, command.Name ?? command.Session.Session, digest, now, limits);
        }

        return Refusal(command.Session.OpenedAt, now, limits) is null
            && sessions.TryGetValue(command.Session, out var session) && session.TryGet(command.Sequence, out var reply)
            ? reply.ToReply()
            : null;
    }

    /// <summary>Whether no request has this name, and there is room for its answer. An answer under a
    /// <see cref="ReservedId"/> is kept even if the room has run out since, because its transaction may have committed.
    /// </summary>
    public bool CanReserve(SessionId name, LogTime now, StoreLimits limits, int level) =>
        !IsFullOfIds(limits, level) && AnswerOf(name, now, limits) is null;

    /// <summary>Whether the write that this one must follow has an answer, or was given up by its sender.</summary>
    public bool IsInOrder(in CommandView command) => command.After == 0
        || (sessions.TryGetValue(command.Session, out var session)
            && (command.After <= session.LowWater || session.TryGet(command.After, out _)));

    /// <summary>A revocation is remembered as a request with the writer's id. So it moves with the shard, and is
    /// kept for as long as a session lives. No connection holds a write for that long.</summary>
    public bool IsRevoked(in CommandView command) => command is { Writer: { } writer, IsRevocation: false }
        && (identified.ContainsKey(new SessionId(writer))
            || identified.ContainsKey(new SessionId(MemberId.OfWriter(writer).Value)));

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

    /// <summary>Ends an entry: forgets what has expired, then writes each touched session once.</summary>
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

    /// <summary>Sessions and answers on disk go in one order, so the oldest that is left tells the target of a move
    /// which are gone. An entry can remove more than it has added, so the removals keep up with any load.</summary>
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

    /// <summary>A request with an id is a session of its own, which begins when it is done first and whoever asks again names by the id alone.
    /// Those of clients are never kept out by them: each kind has a bound.</summary>
    private KvReply? JudgeIdentified(
        in CommandView command, RequestDigest digest, LogTime now, StoreLimits limits, int level) =>
        Known(command.Request, command.Session.Session, digest, now, limits)
            ?? (IsFullOfIds(limits, level) && !command.IsRevocation && command.Request.Step?.Reserved is null
                ? new Busy(IdentifiedRetryAfter)
                : null);

    private bool IsFullOfIds(StoreLimits limits, int level) => level < FeatureLevels.AnswersOnDisk
        && (identifiedCount >= limits.SessionsMax || identifiedValueBytes >= IdentifiedValueBytesMax);

    private bool FitsInMemory(SessionReplies answer, StoreLimits limits) =>
        identifiedCount < limits.SessionsMax / InMemoryShare
        && identifiedValueBytes + answer.ValueBytes <= IdentifiedValueBytesMax / InMemoryShare;

    /// <summary>The disk is searched at any level, because a retry may come through a node that has not heard of the
    /// raised level yet.</summary>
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

    /// <summary>A client's session is known by the client alone, as it comes from any node; the shard has one of it at a time.</summary>
    /// <returns>Null: the command goes on to be judged as one of a session.</returns>
    private KvReply? JudgeNumbered(in CommandView command, SessionId name, LogTime now, StoreLimits limits) =>
        command.Digest is not { } digest ? Rejections.Of(RejectReason.Malformed)
        : Known(command.Request, name, digest, now, limits) is { } known ? known
        : numbered.TryGetValue(command.Session.Session, out var opened) && opened != command.Session && Refusal(opened.OpenedAt, now, limits) != RejectReason.SessionExpired
            ? Rejections.Of(RejectReason.SessionInFuture) with { ShardTime = opened.OpenedAt }
        : null;

    /// <returns>Null: no request of that name was done.</returns>
    private KvReply? Known(
        in RequestView request, SessionId name, RequestDigest digest, LogTime now, StoreLimits limits)
    {
        if (AnswerOf(name, now, limits) is not { } known)
        {
            return null;
        }

        var kept = known.Reply.ToReply();
        if (known.Of!.Value.Digest == digest)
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

    /// <summary>What a numbered session has answered up to there is known no more.</summary>
    private void Forget(SessionKey key, SessionReplies session, long sequence)
    {
        if (session.IsNumbered)
        {
            foreach (var reply in session.UpTo(sequence))
            {
                numberedValueBytes -= reply.Reply.Value.Length;
                if (reply.Of is var (name, _) && identified.GetValueOrDefault(name) == key)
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
                identified[reply.Of!.Value.Name] = key;
            }
        }
        else if (session.Digest is not null)
        {
            // Loaded and added in the order of their opening: what comes later under one id is newer.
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

    /// <summary>Time alone decides, never whether the table still holds the session: so one that was forgotten is refused, and
    /// never taken for new.</summary>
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
