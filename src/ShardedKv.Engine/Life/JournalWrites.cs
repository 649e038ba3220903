using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>The journal writes that are out, oldest first, with what waits for each: messages, and the deletion of events that it makes
/// needless.</summary>
internal sealed class JournalWrites(JournalExtent extent, EffectQueue effects)
{
    /// <summary>What a larger write takes says more of the write than of the disk.</summary>
    private const int TimedBytesMax = 64 << 10;

    private readonly Queue<(PersistToken Token, ImmutableArray<Message> Sends, JournalSequence? Deletable, MonotonicTime? Begun, bool IsTimed)> writes = [];

    // Null before the first time that the life was told.
    private MonotonicTime? now;

    public int Count => writes.Count;

    /// <summary>Null: none is out.</summary>
    public PersistToken? Oldest => writes.TryPeek(out var oldest) ? oldest.Token : null;

    public WriteTimes Times { get; } = new(hangs: TimeSpan.FromSeconds(1));

    public void TimeIs(MonotonicTime time)
    {
        now = time;
        if (writes.TryPeek(out var oldest) && oldest.Begun is { } begun)
        {
            Times.IsOut(begun, time);
        }
    }

    public void Write(ReplicaEvent replicaEvent, PersistToken token, ImmutableArray<Message> sends)
    {
        var sequence = extent.Newest.Next();
        var isTimed = replicaEvent.Entries.Sum(entry => entry.Payload.Length) <= TimedBytesMax;
        writes.Enqueue((token, sends, extent.Add(sequence, replicaEvent), now, isTimed));
        effects.Emit(new WriteJournal(replicaEvent, token, sequence));
    }

    /// <returns>What may be sent now, once the replica knows.</returns>
    public ImmutableArray<Message> Complete(PersistToken token)
    {
        Invariant.Holds(writes.Count > 0 && writes.Peek().Token == token, "journal writes complete in order");
        var (_, sends, deletable, begun, isTimed) = writes.Dequeue();
        if (begun is { } since && isTimed)
        {
            Times.Took(since, now!.Value);
        }

        if (deletable is { } upTo)
        {
            effects.Emit(new DeleteJournal(upTo));
        }

        return sends;
    }
}
