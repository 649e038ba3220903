using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Questions that the store has no answer to yet. They stay with who applies entries, and are read again as soon as there is news.</summary>
/// <remarks>Who asks repeats a question after some seconds, in the place of the one before. One that is not repeated belongs to nobody any more.</remarks>
internal sealed class HeldReads<TOrigin>
    where TOrigin : notnull
{
    private readonly HeldWatches<TOrigin> watches = new();
    private readonly HeldLockWaits<TOrigin> turns = new();
    private readonly List<KeyRead<TOrigin>> ready = [];

    /// <returns>True: the answer says nothing, and the question is to be held instead.</returns>
    public static bool IsNothing(KvRequest request, KvReply reply) =>
        request is ShardQuery read && read.WaitsAfter(reply);

    /// <param name="request">One that <see cref="IsNothing"/> was said of.</param>
    public void Hold(TOrigin origin, KvRequest request, MonotonicTime now)
    {
        if (request.Type.Subject == Subject.Lock)
        {
            turns.Hold(origin, (AwaitLock)request, now);
        }
        else
        {
            watches.Hold(origin, (PollChanges)request, now);
        }
    }

    /// <summary>To be asked after each entry and each hold.</summary>
    /// <returns>Those that the store has an answer to now; they are held no more.</returns>
    public ImmutableArray<KeyRead<TOrigin>> Ready(ShardGroupMachine machine, MonotonicTime now)
    {
        ready.Clear();
        watches.Take(machine, now, ready);
        turns.Take(machine, now, ready);
        return ready.Count == 0 ? [] : [.. ready];
    }
}
