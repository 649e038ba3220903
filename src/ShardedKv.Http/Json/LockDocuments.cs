using System.Text.Json.Serialization;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Http.Json;

[Document("LockRequest", "A lock request. The lock's name is in `lock` or `lock64`.", IsClosed = true)]
internal sealed class LockRequestDocument
{
    [Field(
        "`acquire` takes the lock or joins its queue. `renew` extends its TTL. `release` releases it or leaves the "
        + "queue. `get` returns the current holder.",
        Words = ["acquire", "renew", "release", "get"])]
    [JsonRequired]
    public string Op { get; set; } = "";

    [Field("The lock's name, if it is UTF-8.")]
    public Utf8Text? Lock { get; set; }

    [Field("The lock's name in base64url.")]
    public Base64Bytes? Lock64 { get; set; }

    [Field(
        "A string that identifies the client. No other client of the lock may use it. Required except for `get`.",
        LengthMin = 1, Operand = OperandKinds.Holder)]
    public string? Holder { get; set; }

    [Field(
        "With `acquire` and `renew`: the lock's TTL in milliseconds. Unless the lock is renewed in this time, the "
        + "next waiting client gets it.",
        Minimum = 1, Default = 15_000, Operand = OperandKinds.Expiry)]
    public long? ExpiresAfterMs { get; set; }

    [Field("With `acquire`: wait for the lock until the request's `timeout`.", Default = true)]
    public bool? Wait { get; set; }
}

[Document("LockAnswer", "The state of a lock.")]
internal sealed class LockAnswerDocument
{
    [Field("True if the request's `holder` has the lock.")]
    [JsonRequired]
    public bool Held { get; set; }

    [Field(
        "The fencing token. Send it as `Lock-Token` with the requests that the lock protects.",
        Form = nameof(ValueForms.LockToken))]
    public string? Token { get; set; }

    [Field("The number of clients ahead in the queue, including the current holder.")]
    public int? Ahead { get; set; }

    [Field("The current holder's token.", Form = nameof(ValueForms.LockToken))]
    public string? By { get; set; }

    [Field("The milliseconds until the lock expires unless it is renewed.")]
    public long? ExpiresInMs { get; set; }

    [Field("True if the lock was released, or the client left the queue.")]
    public bool? Released { get; set; }

    [Field("Only in the answer to a break: true if the lock was broken, false if it is not held with that token.")]
    public bool? Broken { get; set; }
}

[Document("BreakLockRequest", "Names the lock to break.", IsClosed = true)]
internal sealed class BreakLockDocument
{
    [Field("The current holder's token. A later holder keeps the lock.", Form = nameof(ValueForms.LockToken))]
    [JsonRequired]
    public string Token { get; set; } = "";

    [Field(
        "Pass the lock on immediately. A holder that is still running learns of it only at its next renewal.",
        Default = false)]
    public bool? Now { get; set; }
}

[Document("LockListing", "One page of the locks that are held, in the order of their names.")]
internal sealed class LocksDocument
{
    [Field("The locks.")]
    [JsonRequired]
    public ListedLockDocument[] Locks { get; set; } = [];

    [Field("Pass this as `after64` to get the next page. Absent on the last page.")]
    public Base64Bytes? Next64 { get; set; }
}

[Document("ListedLock", "A lock that is held. Its name is in `lock` or `lock64`.")]
internal sealed class ListedLockDocument
{
    [Field("The lock's name, if it is UTF-8.")]
    public Utf8Text? Lock { get; set; }

    [Field("The lock's name in base64url.")]
    public Base64Bytes? Lock64 { get; set; }

    [Field("The holder's fencing token.", Form = nameof(ValueForms.LockToken))]
    [JsonRequired]
    public string Token { get; set; } = "";

    [Field("The holder's label. Absent if it gave none.")]
    public string? Holder { get; set; }

    [Field("The milliseconds since the holder got the lock. Absent if it asked through an older version.")]
    public long? HeldMs { get; set; }

    [Field("The milliseconds until the lock expires unless it is renewed.")]
    [JsonRequired]
    public long ExpiresInMs { get; set; }

    [Field("True if the lock was broken, so that its holder cannot renew it.")]
    [JsonRequired]
    public bool Broken { get; set; }

    [Field("The number of clients that wait for the lock.")]
    [JsonRequired]
    public int Waiting { get; set; }

    [Field("The first ten of them, in the order in which they will get the lock.")]
    [JsonRequired]
    public LockWaiterDocument[] Waiters { get; set; } = [];
}

[Document("LockWaiter", "A client that waits for a lock.")]
internal sealed class LockWaiterDocument
{
    [Field("The client's label. Absent if it gave none.")]
    public string? Holder { get; set; }

    [Field("The milliseconds since it began to wait. Absent if it asked through an older version.")]
    public long? WaitedMs { get; set; }
}
