using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Transactions;

/// <summary>A part that waits for its decision: TransactionRow of store.proto.</summary>
/// <param name="Time">The shard's, when it was prepared.</param>
/// <param name="Step">The Prepare as it came.</param>
internal sealed record PreparedPart(LogTime Time, ReadOnlyMemory<byte> Step)
{
    /// <summary>Every write of a locked key looks at it, so it is read only once.</summary>
    public StepView View => field ??= TransactionCodec.Read(Step)!;

    /// <summary>The name of its <see cref="TransactionStep.Reserved"/> id; null if it has none.</summary>
    public SessionId? ReservedName => field ??= ParallelCommitRules.ReservedNameOf(View);
}

/// <summary>How a transaction was decided here: DecisionRow of store.proto. Without a decision it says that a part was
/// given up before its prepare arrived.</summary>
/// <param name="Time">The shard's, when it was decided.</param>
/// <param name="Key">One of the shard's, by which it is found.</param>
/// <param name="Waiting">One key of each shard that has not resolved its part, as far as is known.</param>
internal sealed record DecidedTransaction(
    LogTime Time, ReadOnlyMemory<byte> Key, Decision Decision, List<ReadOnlyMemory<byte>> Waiting)
{
    /// <summary>In a parallel commit: as <see cref="TransactionStep.Found"/>.</summary>
    public ReadOnlyMemory<byte> Found { get; init; }
}

/// <summary>The transactions that one generation has a part in or has decided. They are all in memory, and their rows move with the shard.</summary>
/// <param name="preparedPrefix">Of the rows by transaction.</param>
/// <param name="lockPrefix">Of a row for each locked key, for readers of a snapshot.</param>
/// <param name="decidedPrefix">Of the rows by transaction.</param>
internal sealed class TransactionRows(byte[] preparedPrefix, byte[] lockPrefix, byte[] decidedPrefix)
{
    public const long PatienceMilliseconds = 2_000;

    private const int AbortLifetimes = 4;

    private readonly Dictionary<Guid, PreparedPart> prepared = [];
    private readonly Dictionary<Guid, DecidedTransaction> decided = [];
    private readonly Dictionary<byte[], Guid> locks = new(StoreKeyComparer.Instance);

    // The decisions by age. Aborts are kept for hours, so there can be many, and the first is asked for at each entry.
    private readonly SortedSet<(LogTime Time, Guid Transaction)> aborts = [];
    private readonly SortedSet<(LogTime Time, Guid Transaction)> unconfirmed = [];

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

    /// <summary>All rows of the generation are dropped.</summary>
    public void Clear()
    {
        prepared.Clear();
        locks.Clear();
        decided.Clear();
        aborts.Clear();
        unconfirmed.Clear();
    }

    /// <param name="by">Who asks; its own locks keep it from nothing.</param>
    public bool IsLocked(ReadOnlySpan<byte> key, Guid by = default) =>
        locks.Count > 0 && locks.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var holder) && holder != by;

    /// <returns>The time by which the key's expiry is judged while it is locked; null: it is not locked, or it was
    /// locked below <see cref="FeatureLevels.TransactionAttempts"/>.</returns>
    public LogTime? PinnedAt(ReadOnlySpan<byte> key) =>
        locks.Count > 0 && locks.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var holder)
        && prepared[holder] is var part && part.View.IsAttempt
            ? part.Time
            : null;

    /// <param name="step">Copied: a slice would keep the whole entry alive.</param>
    public void Prepare(StepView step, ReadOnlySpan<byte> bytes, LogTime time, ApplyScope scope)
    {
        var (part, isNew) = (new PreparedPart(time, bytes.ToArray()), !prepared.ContainsKey(step.Transaction));
        prepared[step.Transaction] = part;
        var row = Row(new DecidedTransaction(time, part.Step, Decision.None, []));
        Put(StoreKeys.Transaction(preparedPrefix, step.Transaction), row, isNew, scope);
        var holder = step.Transaction.ToByteArray(bigEndian: true);
        foreach (var key in step.PartKeys)
        {
            var isFree = !locks.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key.Span);
            locks[key.ToArray()] = step.Transaction;
            Put(StoreKeys.Value(lockPrefix, key.Span), holder, isFree, scope);
        }
    }

    /// <summary>The part is done with, and its keys are free.</summary>
    public void Release(Guid transaction, StepView step, StoreBatch batch)
    {
        prepared.Remove(transaction);
        batch.Delete(StoreKeys.Transaction(preparedPrefix, transaction));
        foreach (var key in step.PartKeys)
        {
            if (locks.Remove(key.ToArray()))
            {
                batch.Delete(StoreKeys.Value(lockPrefix, key.Span));
            }
        }
    }

    public void Decide(Guid transaction, DecidedTransaction decision, ApplyScope scope)
    {
        var isNew = !Remove(transaction);
        Add(transaction, decision);
        Put(StoreKeys.Transaction(decidedPrefix, transaction), Row(decision), isNew, scope);
    }

    public void Forget(Guid transaction, StoreBatch batch)
    {
        if (Remove(transaction))
        {
            batch.Delete(StoreKeys.Transaction(decidedPrefix, transaction));
        }
    }

    /// <summary>In the shard's time: from then on somebody has to see after one of them; null: there is none.</summary>
    public LogTime? FirstDue(StoreLimits limits)
    {
        if (prepared.Count + decided.Count == 0)
        {
            // Asked for every shard after each entry.
            return null;
        }

        var first = Earlier(DueOfOldest(aborts, limits), DueOfOldest(unconfirmed, limits));
        foreach (var (transaction, part) in prepared)
        {
            first = Earlier(first, DueOf(transaction, part));
        }

        return first;
    }

    public static PreparedPart ReadPrepared(ReadOnlyMemory<byte> row)
    {
        var (time, step, _, _) = ReadDecided(row);
        return new PreparedPart(time, step);
    }

    /// <summary>Whoever has prepared it has had time enough.</summary>
    public static LogTime DueOf(Guid transaction, PreparedPart part) =>
        part.Time.After(PatienceMilliseconds + PatientAttempt.ExtraMillisecondsOf(transaction));

    /// <summary>That a transaction was given up is kept for as long as its commit could come.</summary>
    /// <remarks>That is three lifetimes of a session. For one, the shard that has given its part up tells who asks again under the same id that it is prepared. For another, a region
    /// goes on with the transaction, and may ask for the commit under a new session. For a third that question is taken. The fourth is for shards whose times run apart.</remarks>
    public static LogTime DueOf(DecidedTransaction decision, StoreLimits limits) =>
        decision.Time.After(decision.Decision == Decision.Abort ? AbortLifetimes * (long)limits.SessionLifetime.TotalMilliseconds : PatienceMilliseconds);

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

    /// <summary>A prepared part has the same row as a decision, with its step in the place of the key.</summary>
    private static byte[] Row(DecidedTransaction row)
    {
        var (time, step, decision, waiting) = row;
        var bytes = new byte[WireWriter.SizeOfNumber(1) + WireWriter.SizeOfNumber(time.UnixMilliseconds) + WireWriter.SizeOfNumber((long)decision)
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
