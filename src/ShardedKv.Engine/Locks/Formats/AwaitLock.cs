using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Locks;

/// <summary>Waits until a lock passes to a holder that is in its queue. The reply is <see cref="LockHeld"/>, or says
/// that the holder is no longer in the queue.</summary>
/// <param name="Key">The lock's name.</param>
internal sealed record AwaitLock(Key Key, LockHolder Holder) : ShardQuery(Key)
{
    internal override RequestType Type => RequestTypes.GetLock;

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    internal override bool MayBeHeld => true;

    public override bool WaitsAfter(KvReply reply) => reply is LockTaken;
}
