using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Transactions;

/// <summary>A shard's part of a transaction that is prepared and waits for the decision. It is stored as
/// <c>TransactionRow</c> of store.proto.</summary>
/// <param name="Time">The shard's time at which the part was prepared.</param>
/// <param name="Step">The encoded prepare step.</param>
internal sealed record PreparedPart(LogTime Time, ReadOnlyMemory<byte> Step)
{
    /// <summary>The decoded step. It is cached, because every write of a locked key needs it.</summary>
    public StepView View => field ??= TransactionCodec.Read(Step)!;

    /// <summary>The session name of the part's <see cref="TransactionStep.Reserved"/> ID, or null if it has
    /// none.</summary>
    public SessionId? ReservedName => field ??= ParallelCommitRules.ReservedNameOf(View);
}

/// <summary>A decision that this shard has recorded, stored as <c>TransactionRow</c> of store.proto. The decision
/// <c>None</c> means that a part was released before its prepare arrived.</summary>
/// <param name="Time">The shard's time at which the decision was recorded.</param>
/// <param name="Key">A key of this shard, by which steps are routed to it.</param>
/// <param name="Waiting">One key of each shard that is not yet known to have resolved its part.</param>
internal sealed record DecidedTransaction(
    LogTime Time, ReadOnlyMemory<byte> Key, Decision Decision, List<ReadOnlyMemory<byte>> Waiting)
{
    /// <summary>The <see cref="TransactionStep.Found"/> of a parallel commit. It is empty otherwise.</summary>
    public ReadOnlyMemory<byte> Found { get; init; }
}

/// <summary>Holds the prepared parts, key locks and decisions of one shard generation.</summary>
/// <remarks>All of them are in memory, and each change also goes into the entry's batch, so the rows survive a restart
/// and move with the shard. Every locked key belongs to exactly one prepared part. Only the applying thread uses an
/// instance; readers use <see cref="LockedKeys"/>.</remarks>
/// <param name="preparedPrefix">The prefix of the prepared parts' rows, which are keyed by attempt ID.</param>
/// <param name="lockPrefix">The prefix of the rows that mark locked keys for readers of a snapshot.</param>
/// <param name="decidedPrefix">The prefix of the decisions' rows, which are keyed by attempt ID.</param>
internal sealed class TransactionRows(byte[] preparedPrefix, byte[] lockPrefix, byte[] decidedPrefix)
{
    /// <summary>How long a shard waits for a coordinator's next step before the transaction is due for
    /// recovery.</summary>
    public const long RecoveryTimeoutMilliseconds = 2_000;

    private const int AbortLifetimes = 4;

    private readonly Dictionary<Guid, PreparedPart> prepared = [];
    private readonly Dictionary<Guid, DecidedTransaction> decided = [];
    private readonly Dictionary<byte[], Guid> locks = new(StoreKeyComparer.Instance);

    // These sets order the decisions by age. Aborts are kept for hours, so there can be many, and the oldest is needed
    // after every entry.
    private readonly SortedSet<(LogTime Time, Guid Transaction)> aborts = [];
    private readonly SortedSet<(LogTime Time, Guid Transaction)> unconfirmed = [];
    private LogTime? firstDue;
    private bool hasChanged;

    public IReadOnlyDictionary<Guid, PreparedPart> Prepared => prepared;

    public IReadOnlyDictionary<Guid, DecidedTransaction> Decided => decided;

    public bool HasLocks => locks.Count > 0;

    public void Load(IStoreSnapshot snapshot)
    {
        Clear();
        foreach (var (key, row) in snapshot.Scan(preparedPrefix, StoreKeys.EndOf(preparedPrefix)))
        {
            prepared.Add(StoreKeys.TransactionOf(key.Span), ReadPrepared(row));
        }

        foreach (var (key, row) in snapshot.Scan(lockPrefix, StoreKeys.EndOf(lockPrefix)))
        {
            locks.Add(StoreKeys.KeyOf(key).ToArray(), new Guid(row.Span, bigEndian: true));
        }

        foreach (var (key, row) in snapshot.Scan(decidedPrefix, StoreKeys.EndOf(decidedPrefix)))
        {
            Add(StoreKeys.TransactionOf(key.Span), ReadDecided(row));
        }
    }

    /// <summary>Clears the state in memory. Call it when all rows of the generation are deleted.</summary>
    public void Clear()
    {
        hasChanged = true;
        prepared.Clear();
        locks.Clear();
        decided.Clear();
        aborts.Clear();
        unconfirmed.Clear();
    }

    /// <param name="by">The attempt that asks. Its own locks are ignored.</param>
    public bool IsLocked(ReadOnlySpan<byte> key, Guid by = default) =>
        locks.Count > 0 && locks.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var holder)
            && holder != by;

    /// <returns>The time at which the key was locked, which replaces the current time in checks of its expiry. It is
    /// null if the key is not locked, or was locked by a step below
    /// <see cref="FeatureLevels.TransactionAttempts"/>.</returns>
    public LogTime? PinnedAt(ReadOnlySpan<byte> key) =>
        locks.Count > 0 && locks.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var holder)
        && prepared[holder] is var part && part.View.IsAttempt
            ? part.Time
            : null;

    /// <summary>Stores a prepared part and locks its keys.</summary>
    /// <param name="bytes">The encoded step. It is copied, because a slice would keep the whole log entry in
    /// memory.</param>
    public void Prepare(StepView step, ReadOnlySpan<byte> bytes, LogTime time, ApplyScope scope)
    {
        var (part, isNew) = (new PreparedPart(time, bytes.ToArray()), !prepared.ContainsKey(step.Transaction));
        (prepared[step.Transaction], hasChanged) = (part, true);
        var row = Row(new DecidedTransaction(time, part.Step, Decision.None, []));
        Put(StoreKeys.Transaction(preparedPrefix, step.Transaction), row, isNew, scope);
        var holder = step.Transaction.ToByteArray(bigEndian: true);
        foreach (var key in step.PartKeys)
        {
            // A key that is both compared and written comes twice.
            ref var own = ref CollectionsMarshal.GetValueRefOrAddDefault(
                locks.GetAlternateLookup<ReadOnlySpan<byte>>(), key.Span, out var wasLocked);
            if (!wasLocked || own != step.Transaction)
            {
                own = step.Transaction;
                Put(StoreKeys.Value(lockPrefix, key.Span), holder, !wasLocked, scope);
            }
        }
    }

    /// <summary>Removes a prepared part and unlocks its keys.</summary>
    public void Release(Guid transaction, StepView step, StoreBatch batch)
    {
        hasChanged |= prepared.Remove(transaction);
        batch.Delete(StoreKeys.Transaction(preparedPrefix, transaction));
        foreach (var key in step.PartKeys)
        {
            if (locks.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key.Span))
            {
                batch.Delete(StoreKeys.Value(lockPrefix, key.Span));
            }
        }
    }

    public void Decide(Guid transaction, DecidedTransaction decision, ApplyScope scope)
    {
        var isNew = !Remove(transaction);
        hasChanged = true;
        Add(transaction, decision);
        Put(StoreKeys.Transaction(decidedPrefix, transaction), Row(decision), isNew, scope);
    }

    public void Forget(Guid transaction, StoreBatch batch)
    {
        if (Remove(transaction))
        {
            hasChanged = true;
            batch.Delete(StoreKeys.Transaction(decidedPrefix, transaction));
        }
    }

    /// <summary>Returns the earliest time, in the shard's time, at which a prepared part or a decision needs recovery
    /// or cleanup. It is null if the shard has neither.</summary>
    public LogTime? FirstDue(StoreLimits limits)
    {
        // The method is called for every shard after each entry, and most shards have not changed.
        if (hasChanged)
        {
            (firstDue, hasChanged) = (Earlier(DueOfOldest(aborts, limits), DueOfOldest(unconfirmed, limits)), false);
            foreach (var (transaction, part) in prepared)
            {
                firstDue = Earlier(firstDue, DueOf(transaction, part));
            }
        }

        return firstDue;
    }

    public static PreparedPart ReadPrepared(ReadOnlyMemory<byte> row)
    {
        var (time, step, _, _) = ReadDecided(row);
        return new PreparedPart(time, step);
    }

    /// <summary>Returns the time after which the part's coordinator is presumed to have failed.</summary>
    public static LogTime DueOf(Guid transaction, PreparedPart part) =>
        part.Time.After(RecoveryTimeoutMilliseconds + ExtendedAttemptId.ExtraMillisecondsOf(transaction));

    /// <summary>Returns the time at which a decision needs cleanup. An abort is kept for as long as a late commit could
    /// arrive.</summary>
    /// <remarks>A late commit can arrive for three session lifetimes. During the first, a shard that has released its
    /// part still answers a retry under the same ID with its stored reply that the part is prepared. During the second,
    /// a region continues that transaction, and may send the commit under a new session. During the third, the shard
    /// still accepts that commit. A fourth lifetime allows for drift between the shards' times.</remarks>
    public static LogTime DueOf(DecidedTransaction decision, StoreLimits limits) =>
        decision.Time.After(
            decision.Decision == Decision.Abort
                ? AbortLifetimes * (long)limits.SessionLifetime.TotalMilliseconds
                : RecoveryTimeoutMilliseconds);

    private static void Put(byte[] key, byte[] row, bool isNew, ApplyScope scope)
    {
        if (isNew)
        {
            scope.PutNew(key, row);
        }
        else
        {
            scope.Batch.Put(key, row);
        }
    }

    private static LogTime? Earlier(LogTime? one, LogTime? other) => one is null || other < one ? other : one;

    private LogTime? DueOfOldest(SortedSet<(LogTime Time, Guid Transaction)> decisions, StoreLimits limits) =>
        decisions.Count == 0 ? null : DueOf(decided[decisions.Min.Transaction], limits);

    private void Add(Guid transaction, DecidedTransaction decision)
    {
        decided.Add(transaction, decision);
        ByAge(decision).Add((decision.Time, transaction));
    }

    private bool Remove(Guid transaction) =>
        decided.Remove(transaction, out var decision) && ByAge(decision).Remove((decision.Time, transaction));

    private SortedSet<(LogTime Time, Guid Transaction)> ByAge(DecidedTransaction decision) =>
        decision.Decision == Decision.Abort ? aborts : unconfirmed;

    /// <summary>Encodes a decision's row. A prepared part uses the same format, with its step instead of the
    /// key.</summary>
    private static byte[] Row(DecidedTransaction row)
    {
        var (time, step, decision, waiting) = row;
        var bytes = new byte[WireWriter.SizeOfNumber(1) + WireWriter.SizeOfNumber(time.UnixMilliseconds)
            + WireWriter.SizeOfNumber((long)decision)
            + WireWriter.SizeOfBytes(step.Length) + waiting.Sum(key => WireWriter.SizeOfMessage(key.Length))
            + WireWriter.SizeOfBytes(row.Found.Length)];
        var writer = new WireWriter(bytes);
        writer.Number(1, 1);
        writer.Number(2, time.UnixMilliseconds);
        writer.Number(3, (long)decision);
        writer.Bytes(4, step.Span);
        foreach (var key in waiting)
        {
            writer.Message(5, key.Length);
            writer.Raw(key.Span);
        }

        writer.Bytes(6, row.Found.Span);
        return bytes;
    }

    public static DecidedTransaction ReadDecided(ReadOnlyMemory<byte> row)
    {
        long time = 0, decision = 0;
        ReadOnlyMemory<byte> step = default, found = default;
        var waiting = new List<ReadOnlyMemory<byte>>();
        var reader = new WireReader(row.ToArray());
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    reader.ReadFormat(type);
                    break;
                case 2:
                    time = reader.ReadNumber(type);
                    break;
                case 3:
                    decision = reader.ReadNumber(type);
                    break;
                case 4:
                    step = reader.ReadBytes(type);
                    break;
                case 5:
                    waiting.Add(reader.ReadBytes(type));
                    break;
                case 6:
                    found = reader.ReadBytes(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return new DecidedTransaction(new LogTime(time), step, (Decision)decision, waiting) { Found = found };
    }
}
