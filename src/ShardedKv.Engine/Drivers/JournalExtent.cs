using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Tracks which events of a replica's journal can be deleted.</summary>
/// <remarks>
/// An event can be deleted when a later event records a start of the log, and neither it nor any earlier event holds an
/// entry after that start. The later event then has the hard state and the membership, and the store has the rest.
/// <para>The bound is the log's start, and not the store's durable position, which is further ahead by the retained
/// tail. Events with entries of the tail are kept, so that the recovered log has no gap in which a membership change
/// could be lost.</para>
/// </remarks>
internal sealed class JournalExtent
{
    // In each span, Last is the newest event up to which no event holds an entry beyond Highest. Both values rise along
    // the list, so it is no longer than the log.
    private readonly LinkedList<(LogIndex Highest, JournalSequence Last)> spans = [];
    private LogIndex highest;

    /// <summary>The sequence number of the newest event, or zero if nothing has been written.</summary>
    public JournalSequence Newest { get; private set; }

    /// <summary>Records the next event of the journal.</summary>
    /// <returns>The last event that may be deleted once this one is durable, or null if this event makes no further
    /// ones obsolete.</returns>
    public JournalSequence? Add(JournalSequence sequence, ReplicaEvent replicaEvent)
    {
        Newest = sequence;
        var deletable = replicaEvent.Start switch
        {
            null => null,
            LogReset => TakeAll(),
            var start => TakeUpTo(start.Position.Index),
        };
        if (replicaEvent.Start is LogReset reset)
        {
            highest = reset.Position.Index;
        }

        if (!replicaEvent.Entries.IsEmpty)
        {
            highest = LogIndex.Max(highest, replicaEvent.Entries[^1].Index);
        }

        if (spans.Last is { Value: var last } && last.Highest == highest)
        {
            spans.RemoveLast();
        }

        spans.AddLast((highest, sequence));
        return deletable;
    }

    /// <summary>Handles a reset of the log, which makes all earlier events obsolete whatever entries they
    /// hold.</summary>
    private JournalSequence? TakeAll()
    {
        JournalSequence? last = spans.Last?.Value.Last;
        spans.Clear();
        return last;
    }

    private JournalSequence? TakeUpTo(LogIndex start)
    {
        JournalSequence? last = null;
        while (spans.First is { Value: var first } && first.Highest <= start)
        {
            last = first.Last;
            spans.RemoveFirst();
        }

        return last;
    }
}
