using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Locks;

/// <summary>Validates lock requests, and requests that carry a fencing token, before they are routed.</summary>
internal static class LockRequestRules
{
    /// <returns>The reply that rejects a malformed request, or null if the request is well-formed.</returns>
    public static Rejected? Refusal(KvRequest request) => request switch
    {
        { Holding: null, Type.Subject: not Subject.Lock } => null,
        { Holding: not null, Type.Subject: Subject.Lock } => Malformed("a lock request cannot have a lock token"),
        _ when request.Type.Has(OperandKinds.Holder) && request.Operands.Holder == default => NoHolder,
        { Key.Memory.IsEmpty: true, Type.Subject: Subject.Lock } => Malformed("the lock has no name"),
        { Holding: { } token } when token.Number <= 0 || token.Lock.Memory.IsEmpty => Malformed(
            "the request's lock token has no name, or a number below 1"),
        { Type.Subject: Subject.ManyKeys } or { Type.Subject: Subject.Range, IsWrite: false } => Malformed(
            $"a {request.GetType().Name} cannot have a lock token; use a batch or a transaction of gets and puts"),
        _ => null,
    };

    /// <summary>Gives every request for a lock a label, which makes the shard record the lock's age.</summary>
    public static KvRequest WithLabel(KvRequest request) =>
        request is AcquireLock { Label: null } acquire ? acquire with { Label = "" } : request;

    private static Rejected NoHolder => Malformed(
        "the lock's holder is all zeros, so it is not unique; create one with LockHolder.New or LockHolder.FromText");

    private static Rejected Malformed(string detail) => new(RejectReason.Malformed, detail);
}
