using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Memberships;

/// <summary>
/// Tracks the memberships that the log's entries define. The last one is in force whether or not it is committed (Raft
/// §6), so truncating the log can undo a change.
/// </summary>
internal sealed class MembershipLog
{
    // The first element is the membership at the log's start. The list is never empty.
    private readonly List<(LogIndex Index, Membership Membership)> _changes = [];

    public MembershipLog(LogIndex start, Membership atStart) => _changes.Add((start, atStart));

    public Membership Current => _changes[^1].Membership;

    /// <summary>
    /// The index of the entry that introduced <see cref="Current"/>. It is at or before the log's start if that entry
    /// is not in the log.
    /// </summary>
    public LogIndex CurrentIndex => _changes[^1].Index;

    /// <summary>
    /// Returns the membership in force at <paramref name="index"/>, which must not be before the log's start.
    /// </summary>
    public Membership At(LogIndex index)
    {
        var place = _changes.Count - 1;
        while (_changes[place].Index > index)
        {
            Invariant.Holds(place > 0, "a membership is looked up only at an index within the log");
            place--;
        }

        return _changes[place].Membership;
    }

    /// <summary>
    /// Whether the replica may campaign: it is a voter, or was one before a change that is not known to be committed.
    /// Until that change commits, the group may need the removed replica as its leader, because its log may be the only
    /// one that is long enough (thesis §4.2.2).
    /// </summary>
    public bool MayLead(ReplicaId replica, LogIndex commit) =>
        Current.HasVoter(replica) || (CurrentIndex > commit && At(CurrentIndex.Before()).HasVoter(replica));

    /// <exception cref="MessageFormatException">The entry holds a membership that this build cannot read.</exception>
    public void Append(Entry entry)
    {
        if (entry.Kind == EntryKind.Membership)
        {
            _changes.Add((entry.Index, MembershipCodec.Decode(entry.Payload)));
        }
    }

    public void TruncateFrom(LogIndex first)
    {
        while (_changes[^1].Index >= first)
        {
            Invariant.Holds(_changes.Count > 1, "the membership at the start of the log is never truncated");
            _changes.RemoveAt(_changes.Count - 1);
        }
    }

    /// <summary>Call when the log has been compacted, so that it begins after <paramref name="start"/>.</summary>
    public void StartAt(LogIndex start)
    {
        var first = 0;
        while (first + 1 < _changes.Count && _changes[first + 1].Index <= start)
        {
            first++;
        }

        _changes.RemoveRange(0, first);
    }

    public void Reset(LogIndex start, Membership atStart)
    {
        _changes.Clear();
        _changes.Add((start, atStart));
    }
}
