using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Holds long-polling reads, which are watches and waits for locks, until the store has an answer for them.
/// The applier owns it, and reads them again as soon as an entry brings news.</summary>
/// <remarks>A client repeats its request every few seconds, and the new request replaces the old one. A request that is
/// not repeated counts as abandoned.</remarks>
internal sealed class HeldReads<TOrigin>
    where TOrigin : notnull
{
    private readonly HeldWatches<TOrigin> watches = new();
    private readonly HeldLockWaits<TOrigin> lockWaits = new();
    private readonly List<KeyRead<TOrigin>> ready = [];

    /// <returns>True if the reply has no news, so that the request should be held instead of answered.</returns>
    public static bool ShouldHold(KvRequest request, KvReply reply) =>
        request is ShardQuery read && read.WaitsAfter(reply);

    /// <param name="request">A request for which <see cref="ShouldHold"/> returned true.</param>
    public void Hold(TOrigin origin, KvRequest request, MonotonicTime now)
    {
        if (request.Type.Subject == Subject.Lock)
        {
            lockWaits.Hold(origin, (AwaitLock)request, now);
        }
        else
        {
            watches.Hold(origin, (PollChanges)request, now);
        }
    }

    /// <summary>Call after each applied entry and after each <see cref="Hold"/>.</summary>
    /// <returns>The reads that the store can now answer. They are no longer held.</returns>
    public ImmutableArray<KeyRead<TOrigin>> TakeReady(ShardGroupMachine machine, MonotonicTime now)
    {
        ready.Clear();
        watches.CollectReady(machine, now, ready);
        lockWaits.CollectReady(machine, now, ready);
        return ready.Count == 0 ? [] : [.. ready];
    }
}
