using System.Collections.Immutable;
using static ShardedKv.Core.Requests.RequestTraits;
using Has = ShardedKv.Core.Requests.OperandKinds;

namespace ShardedKv.Core.Requests;

/// <summary>The number of a request type in the log and between nodes. A number is never reused.</summary>
internal enum RequestKind
{
    None = 0,
    Get = 1,
    Put = 2,
    Append = 3,
    Delete = 4,
    CompareAndSet = 5,
    PutHash = 6,
    CompareAndDelete = 7,
    Increment = 8,
    Batch = 9,
    Expire = 10,
    Scan = 11,
    Watch = 12,
    GetMany = 14,
    PutMany = 15,
    Transaction = 16,
    AcquireLock = 17,

    /// <summary>An AcquireLock that does not wait.</summary>
    TryLock = 18,
    RenewLock = 19,
    ReleaseLock = 20,
    GetLock = 21,
    GetAndDelete = 22,
    DeleteRange = 23,

    /// <summary>One shard's step of a DeleteRange.</summary>
    DeleteKeys = 24,
    Overwrite = 25,

    /// <summary>One group's step of a TakeCut.</summary>
    CutStep = 26,

    /// <summary>A BreakLock that lets the lock run out.</summary>
    RevokeLock = 27,
    BreakLock = 28,

    /// <summary>A transaction that only compares and puts keys of one shard.</summary>
    ConditionalPuts = 32,

    WriteEntities = 33,
    RecoverEntity = 34,
    Lookup = 35,

    /// <summary>One group's check of a transaction's lookups.</summary>
    CheckReads = 36,
}

/// <summary>The declaration of every request type.</summary>
/// <remarks>
/// A new operation on one key needs its record, its declaration here, a feature level, and its rule in the engine's
/// <c>KeyRules</c>. Every API then offers it, also in batches and transactions.
/// </remarks>
internal static class RequestTypes
{
    private static readonly RequestType?[] ByKind = new RequestType?[64];
    private static readonly List<RequestType> Declared = [];

    public static readonly RequestType Get = Operation(
        "get", RequestKind.Get, FeatureLevels.First, Access.Read, Has.None, ReplyShape.Value,
        (key, _) => new Get(key), StoresNothing);

    public static readonly RequestType Put = Operation(
        "put", RequestKind.Put, FeatureLevels.First, Access.Write, Has.Value | Has.Expiry, ReplyShape.Revision,
        (key, with) => new Put(key, with.Value) { ExpiresAfter = with.ExpiresAfter }, SetsValue);

    public static readonly RequestType CompareAndSet = Operation(
        "cas", RequestKind.CompareAndSet, FeatureLevels.ConditionalWrites, Access.ReadWrite,
        Has.Value | Has.Condition | Has.Expiry, ReplyShape.Revision,
        (key, with) => new CompareAndSet(key, with.Condition!, with.Value) { ExpiresAfter = with.ExpiresAfter },
        SetsValue, unconditional: Put);

    public static readonly RequestType Append = Operation(
        "append", RequestKind.Append, FeatureLevels.First, Access.Write, Has.Value, ReplyShape.Revision,
        (key, with) => new Append(key, with.Value), RewritesValue,
        verbHelp: "Append to a key's value and print its new revision. An absent key counts as an empty value.");

    public static readonly RequestType Increment = Operation(
        "increment", RequestKind.Increment, FeatureLevels.Counters, Access.ReadWrite, Has.Number, ReplyShape.Number,
        (key, with) => new Increment(key, with.Number));

    public static readonly RequestType PutHash = Operation(
        "puthash", RequestKind.PutHash, FeatureLevels.ConditionalWrites, Access.ReadWrite, Has.Value,
        ReplyShape.PreviousValue, (key, with) => new PutHash(key, with.Value),
        verbHelp: "Replace a key's value with a hash, to test exactly-once execution. The new value is the decimal "
        + "32-bit FNV-1a hash of the previous value followed by the given one. Prints the previous value.");

    public static readonly RequestType Expire = Operation(
        "expire", RequestKind.Expire, FeatureLevels.Expiry, Access.Write, Has.Expiry, ReplyShape.Revision,
        (key, with) => new Expire(key, with.ExpiresAfter), RewritesValue);

    public static readonly RequestType Delete = Operation(
        "delete", RequestKind.Delete, FeatureLevels.First, Access.Write, Has.None, ReplyShape.Revision,
        (key, _) => new Delete(key), StoresNothing);

    public static readonly RequestType CompareAndDelete = Operation(
        "delete", RequestKind.CompareAndDelete, FeatureLevels.ConditionalDeletes, Access.ReadWrite, Has.Condition,
        ReplyShape.Revision, (key, with) => new CompareAndDelete(key, with.Condition!), StoresNothing,
        unconditional: Delete);

    public static readonly RequestType GetAndDelete = Operation(
        "get-and-delete", RequestKind.GetAndDelete, FeatureLevels.GetAndDelete, Access.ReadWrite, Has.None,
        ReplyShape.PreviousValue, (key, _) => new GetAndDelete(key), StoresNothing,
        verbHelp: "Delete a key and print its value, in one step. Exit code 1 if the key is absent. "
            + "A large value that is stored in parts is refused, and stays.");

    public static readonly RequestType Overwrite = Operation(
        "overwrite", RequestKind.Overwrite, FeatureLevels.Overwrites, Access.Write, Has.Value, ReplyShape.Revision,
        (key, with) => new Overwrite(key, with.Value), RewritesValue,
        verbHelp: "Set a key's value, keep its time to live, and print its new revision.");

    public static readonly RequestType Batch = Declare(
        new("batch", RequestKind.Batch, FeatureLevels.Batches, Subject.Operations, Access.ReadWrite), Logged);

    public static readonly RequestType Transaction = Declare(
        new("transaction", RequestKind.Transaction, FeatureLevels.Transactions, Subject.Operations, Access.ReadWrite),
        Logged | MayLockKeys | LevelByPartTypes);

    public static readonly RequestType ConditionalPuts = Declare(
        new("transaction", RequestKind.ConditionalPuts, FeatureLevels.FewerSteps, Subject.Operations, Access.ReadWrite),
        Logged);

    public static readonly RequestType WriteEntities = Declare(
        new("persist", RequestKind.WriteEntities, FeatureLevels.Entities, Subject.Entities, Access.ReadWrite), Logged);

    public static readonly RequestType RecoverEntity = Declare(
        new("recover", RequestKind.RecoverEntity, FeatureLevels.Entities, Subject.Entities, Access.Read));

    public static readonly RequestType GetMany = Declare(
        new("get-many", RequestKind.GetMany, FeatureLevels.ManyReads, Subject.ManyKeys, Access.Read),
        Collects | MayLockKeys);

    public static readonly RequestType PutMany = Declare(
        new("put-many", RequestKind.PutMany, FeatureLevels.Batches, Subject.ManyKeys, Access.Write));

    public static readonly RequestType Scan = Declare(
        new("scan", RequestKind.Scan, FeatureLevels.Scans, Subject.Range, Access.Read), Collects);

    public static readonly RequestType Lookup = Declare(
        new("lookup", RequestKind.Lookup, FeatureLevels.Lookups, Subject.Range, Access.Read), Collects);

    public static readonly RequestType CheckReads = Declare(
        new("check-reads", RequestKind.CheckReads, FeatureLevels.Lookups, Subject.Range, Access.Read));

    public static readonly RequestType Watch = Declare(
        new("watch", RequestKind.Watch, FeatureLevels.Watches, Subject.Range, Access.Read), Waits);

    public static readonly RequestType DeleteRange = Declare(
        new("delete-range", RequestKind.DeleteRange, FeatureLevels.RangeDeletes, Subject.Range, Access.Write),
        Collects | StoresNothing);

    public static readonly RequestType DeleteKeys = Declare(
        new("delete-range", RequestKind.DeleteKeys, FeatureLevels.RangeDeletes, Subject.Operations, Access.Write),
        Logged | StoresNothing);

    public static readonly RequestType AcquireLock =
        Lock(RequestKind.AcquireLock, Access.ReadWrite, Has.Holder | Has.Expiry, Logged | Waits);

    public static readonly RequestType TryLock =
        Lock(RequestKind.TryLock, Access.ReadWrite, Has.Holder | Has.Expiry, Logged);

    public static readonly RequestType RenewLock =
        Lock(RequestKind.RenewLock, Access.ReadWrite, Has.Holder | Has.Expiry, Logged | Urgent | StoresNothing);

    public static readonly RequestType ReleaseLock =
        Lock(RequestKind.ReleaseLock, Access.ReadWrite, Has.Holder, Logged | Urgent | StoresNothing);

    public static readonly RequestType GetLock = Lock(RequestKind.GetLock, Access.Read, Has.None, None);

    public static readonly RequestType RevokeLock = LockBreak(RequestKind.RevokeLock);

    public static readonly RequestType BreakLock = LockBreak(RequestKind.BreakLock);

    // A cut changes neither a log nor a store, so it needs no feature level.
    public static readonly RequestType CutStep = Declare(
        new("cut", RequestKind.CutStep, FeatureLevels.First, Subject.Shard, Access.Read), Urgent | HoldsWrites);

    // These are commands of their own in the log, or never leave their node, so they have no kind.
    public static readonly RequestType Restore =
        new("restore", RequestKind.None, FeatureLevels.Restores, Subject.Shard, Access.Write);

    public static readonly RequestType KeepChanges =
        new("watch", RequestKind.None, FeatureLevels.Watches, Subject.Shard, Access.Write)
        {
            Traits = RequestTraits.LoggedPerCopy,
        };

    public static readonly RequestType FinishTransaction =
        new("finish-transaction", RequestKind.None, FeatureLevels.Transactions, Subject.Shard, Access.Write)
        {
            Traits = Urgent,
        };

    public static readonly RequestType TakeCut =
        new("cut", RequestKind.None, FeatureLevels.First, Subject.Shard, Access.Read) { Traits = Urgent };

    /// <summary>The operations on one key, in the order above.</summary>
    public static readonly ImmutableArray<RequestType> Operations = [.. Declared.Where(type => type.IsOperation)];

    /// <returns>Null if this program does not know the kind.</returns>
    public static RequestType? Of(long kind) => (ulong)kind < (ulong)ByKind.Length ? ByKind[kind] : null;

    private static RequestType Declare(RequestType type, RequestTraits traits = None)
    {
        Declared.Add(type with { Traits = traits });
        return ByKind[(int)type.Kind] = Declared[^1];
    }

    private static RequestType Operation(
        string name,
        RequestKind kind,
        int level,
        Access access,
        OperandKinds takes,
        ReplyShape gives,
        Func<Keys.Key, Operands, KvRequest> create,
        RequestTraits traits = None,
        RequestType? unconditional = null,
        string? verbHelp = null) => Declare(
        new(name, kind, level, Subject.Key, access)
        {
            Takes = takes,
            Gives = gives,
            Create = create,
            Unconditional = unconditional,
            VerbHelp = verbHelp,
        },
        traits | Logged);

    private static RequestType Lock(RequestKind kind, Access access, OperandKinds takes, RequestTraits traits) =>
        Declare(new("lock", kind, FeatureLevels.Locks, Subject.Lock, access) { Takes = takes }, traits);

    private static RequestType LockBreak(RequestKind kind) => Declare(
        new("lock", kind, FeatureLevels.Operators, Subject.Lock, Access.ReadWrite) { Takes = Has.Number },
        Logged | Urgent | StoresNothing);
}
