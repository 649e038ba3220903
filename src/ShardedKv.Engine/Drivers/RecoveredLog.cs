using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Drivers;

/// <summary>Rebuilds a Raft log from the events of a journal, which are added in order, and checks that they are
/// consistent.</summary>
/// <remarks>If the oldest events were deleted, the first remaining ones may hold entries whose predecessors are gone.
/// That is valid as long as a later event records a start of the log that leaves no gap. Such an event is always
/// durable before anything is deleted.</remarks>
internal sealed class RecoveredLog(Membership initial)
{
    private readonly List<Entry> entries = [];

    // True if the entries are known to follow Start without a gap. False if they are only known to follow each other.
    private bool isContiguousWithStart = true;

    public LogPosition Start { get; private set; } = LogPosition.Zero;

    /// <summary>The membership in force at <see cref="Start"/>.</summary>
    public Membership StartMembership { get; private set; } = initial;

    public IReadOnlyList<Entry> Entries => entries;

    public LogPosition Last => entries.Count == 0 ? Start : entries[^1].Position;

    /// <summary>Call before the first event if earlier events have been deleted.</summary>
    public void MarkFrontDeleted() => isContiguousWithStart = false;

    public void Add(ReplicaEvent replicaEvent)
    {
        switch (replicaEvent.Start)
        {
            case LogReset reset:
                CheckRises(reset.Position);
                Reset(reset.Position, reset.Membership ?? MembershipAt(reset.Position.Index));
                break;
            case Compact compact:
                CheckRises(compact.Position);
                CheckAgrees(compact.Position, replicaEvent.Entries);
                CompactTo(compact);
                break;
        }

        foreach (var entry in replicaEvent.Entries)
        {
            Append(entry, replicaEvent.HardState.Term);
        }
    }

    public void Reset(LogPosition start, Membership membership)
    {
        entries.Clear();
        Start = start;
        StartMembership = membership;
        isContiguousWithStart = true;
    }

    /// <summary>Throws if there is a gap between the start of the log and its entries. Call after the last
    /// event.</summary>
    public void CheckNoGap() =>
        Check(
            isContiguousWithStart,
            $"its oldest events were deleted, and no remaining event records the start of the log that ends at {Last}");

    /// <summary>Whether the position is the start of the log or one of its entries, with the same term.</summary>
    public bool Contains(LogPosition position)
    {
        if (position.Index == Start.Index)
        {
            return position.Term == Start.Term;
        }

        var place = position.Index.Value - Start.Index.Value - 1;
        return place >= 0 && place < entries.Count && entries[(int)place].Term == position.Term;
    }

    /// <summary>Returns the membership in force at <paramref name="index"/>.</summary>
    public Membership MembershipAt(LogIndex index)
    {
        for (var place = entries.Count - 1; place >= 0; place--)
        {
            if (entries[place].Kind == EntryKind.Membership && entries[place].Index <= index)
            {
                return MembershipCodec.Decode(entries[place].Payload);
            }
        }

        return StartMembership;
    }

    private void CompactTo(Compact compact)
    {
        var start = compact.Position;
        var first = entries.Count == 0 ? Start.Index.Next() : entries[0].Index;
        var dropped = (int)Math.Clamp(start.Index.Value - first.Value + 1, 0, entries.Count);

        // There is no gap if the known entries reach back to the new start, or begin right after it.
        isContiguousWithStart |= entries.Count > 0 && start.Index.Value >= first.Value - 1;
        entries.RemoveRange(0, dropped);
        Start = start;
        StartMembership = compact.Membership;
    }

    private void Append(Entry entry, Term term)
    {
        if (entry.Index <= Start.Index)
        {
            throw Damaged($"entry {entry.Index} is at or before the start of the log, {Start}");
        }

        TruncateFrom(entry.Index);
        var follows = entry.Term >= Last.Term
            && (entry.Index == Last.Index.Next() || (entries.Count == 0 && !isContiguousWithStart));
        if (!follows || entry.Term > term)
        {
            throw Damaged($"entry {entry.Position} cannot follow entry {Last} of term {term}");
        }

        isContiguousWithStart |= entry.Index == Start.Index.Next();
        entries.Add(entry);
    }

    private void CheckRises(LogPosition start) =>
        Check(
            start.Index > Start.Index || start == Start,
            $"the start of the log changes from {Start} to {start} instead of moving forward");

    /// <summary>Checks a compaction against the entry that the journal has at the new start. Their terms may differ
    /// only if that entry was replaced in memory by one that was never written. The event's own entries must then
    /// replace all later ones.</summary>
    private void CheckAgrees(LogPosition start, ImmutableArray<Entry> written)
    {
        var place = entries.Count == 0 ? -1 : start.Index.Value - entries[0].Index.Value;
        if (place >= 0 && place < entries.Count && entries[(int)place].Term != start.Term)
        {
            Check(
                !written.IsEmpty && written[0].Index == start.Index.Next(),
                $"the log is compacted to {start}, which conflicts with entry {entries[(int)place].Position}, "
                + "but the later entries are kept");
        }
    }

    private void TruncateFrom(LogIndex index)
    {
        if (entries.Count > 0 && index <= Last.Index)
        {
            var place = (int)Math.Max(0, index.Value - entries[0].Index.Value);
            entries.RemoveRange(place, entries.Count - place);
        }
    }

    private static void Check(bool condition, string fault)
    {
        if (!condition)
        {
            throw Damaged(fault);
        }
    }

    private static ReplayException Damaged(string fault) => new($"The journal is inconsistent: {fault}.");
}
