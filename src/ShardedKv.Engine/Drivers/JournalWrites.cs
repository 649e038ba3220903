using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Drivers;

/// <summary>Tracks the journal writes in flight, oldest first. With each write it keeps what must wait until the write
/// is durable: messages to send, and the deletion of events that the write makes obsolete.</summary>
internal sealed class JournalWrites(JournalExtent extent, EffectQueue effects)
{
    /// <summary>Larger writes are not timed, because their latency says more about their size than about the
    /// disk.</summary>
    private const int TimedBytesMax = 64 << 10;

    private readonly Queue<(PersistToken Token, ImmutableArray<Message> Sends, JournalSequence? Deletable,
        MonotonicTime? Begun, bool IsTimed)> writes = [];

    // Null until the first call of TimeIs.
    private MonotonicTime? now;

    public int Count => writes.Count;

    /// <summary>The oldest write in flight, or null if there is none.</summary>
    public PersistToken? Oldest => writes.TryPeek(out var oldest) ? oldest.Token : null;

    public WriteTimes Times { get; } = new(hangs: TimeSpan.FromSeconds(1));

    public void SetTime(MonotonicTime time)
    {
        now = time;
        if (writes.TryPeek(out var oldest) && oldest.Begun is { } begun)
        {
            Times.RecordInFlight(begun, time);
        }
    }

    public void Write(ReplicaEvent replicaEvent, PersistToken token, ImmutableArray<Message> sends)
    {
        var sequence = extent.Newest.Next();
        var isTimed = replicaEvent.Entries.Sum(entry => entry.Payload.Length) <= TimedBytesMax;
        writes.Enqueue((token, sends, extent.Add(sequence, replicaEvent), now, isTimed));
        effects.Emit(new WriteJournal(replicaEvent, token, sequence));
    }

    /// <summary>Records that the oldest write is durable, and emits the deletion that waited for it.</summary>
    /// <returns>The messages that waited for the write. The caller sends them after it has told Raft.</returns>
    public ImmutableArray<Message> Complete(PersistToken token)
    {
        Invariant.Holds(writes.Count > 0 && writes.Peek().Token == token, "journal writes complete in order");
        var (_, sends, deletable, begun, isTimed) = writes.Dequeue();
        if (begun is { } since && isTimed)
        {
            Times.RecordCompleted(since, now!.Value);
        }

        if (deletable is { } upTo)
        {
            effects.Emit(new DeleteJournal(upTo));
        }

        return sends;
    }
}
