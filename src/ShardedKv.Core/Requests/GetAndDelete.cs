using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Atomically deletes a key and returns its value. The reply is <see cref="Replaced"/>, or <see cref="NotFound"/> if
/// the key does not exist.
/// </summary>
/// <remarks>
/// Of several clients that take the same key, exactly one gets the value. Set <see cref="KvWrite.Id"/> so that a retry
/// after <see cref="OutcomeUnknown"/> gets the value too. A value that is stored in parts is not deleted, and the
/// request is rejected with <see cref="RejectReason.IsObject"/>. In a batch or transaction, the value counts against
/// <see cref="Batch.ReadBytesMax"/>; if it does not fit, the key stays.
/// </remarks>
public sealed record GetAndDelete(Key Key) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.GetAndDelete;
}
