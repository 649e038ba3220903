using System.Runtime.InteropServices;

namespace ShardedKv.Raft.Persistence;

/// <summary>
/// Tracks which part of a replica's state is durable, from the writes that were issued and completed. Writes must
/// complete in the order in which they were issued.
/// </summary>
/// <remarks>
/// Truncating the log limits what outstanding writes prove to the entries before the truncation point. Suppose that
/// index 5 is written with term 2, then with term 3, and then with term 2 again. Without the limit, completing the
/// first write would mark the third write's entry as durable, although it may not be on disk.
/// </remarks>
internal sealed class PersistTracker
{
    private readonly List<Write> _outstanding = [];
    private long _issued;
    private long _completed;
    private long _hardStateWrite;
    private bool _hardStateChanged;
    private bool _logStartChanged;

    /// <param name="last">The last index recovered from disk.</param>
    public PersistTracker(LogIndex last)
    {
        Persisted = last;
        FirstUnissued = last.Next();
    }

    /// <summary>The last index up to which every entry of the log is durable.</summary>
    public LogIndex Persisted { get; private set; }

    /// <summary>The first index that no issued write contains.</summary>
    public LogIndex FirstUnissued { get; private set; }

    /// <summary>Whether the term or vote has changed since the last write was issued.</summary>
    public bool HardStateChanged => _hardStateChanged;

    /// <summary>Whether the log's start has moved since the last write was issued.</summary>
    public bool LogStartChanged => _logStartChanged;

    /// <summary>Whether the current term and vote are durable.</summary>
    public bool HardStateDurable => !_hardStateChanged && _hardStateWrite <= _completed;

    public bool AnyOutstanding => _outstanding.Count > 0;

    public void ChangeHardState() => _hardStateChanged = true;

    /// <summary>
    /// Call when the entry at <paramref name="first"/> and all later ones have been removed from the log.
    /// </summary>
    public void Truncate(LogIndex first)
    {
        var last = first.Before();
        Persisted = LogIndex.Min(Persisted, last);
        FirstUnissued = LogIndex.Min(FirstUnissued, first);
        foreach (ref var write in CollectionsMarshal.AsSpan(_outstanding))
        {
            write.Proves = LogIndex.Min(write.Proves, last);
        }
    }

    /// <summary>
    /// Call when the log has been compacted. The store holds everything up to <paramref name="start"/> durably.
    /// </summary>
    public void Compact(LogIndex start)
    {
        _logStartChanged = true;
        FirstUnissued = LogIndex.Max(FirstUnissued, start.Next());
    }

    /// <summary>
    /// Call when the log has been emptied and now begins after <paramref name="start"/>. Earlier writes then prove
    /// nothing from <paramref name="start"/> on, so the start itself is acknowledged only when the write that records
    /// it completes.
    /// </summary>
    public void Reset(LogIndex start)
    {
        Truncate(start);
        _logStartChanged = true;
        FirstUnissued = start.Next();
    }

    /// <summary>
    /// Registers a new write, which contains the hard state and log start if they changed, and all unissued entries up
    /// to <paramref name="last"/>.
    /// </summary>
    public PersistToken Issue(LogIndex last)
    {
        _issued++;
        if (_hardStateChanged)
        {
            _hardStateChanged = false;
            _hardStateWrite = _issued;
        }

        _logStartChanged = false;
        FirstUnissued = last.Next();
        _outstanding.Add(new Write { Number = _issued, Proves = last });
        return new PersistToken(_issued);
    }

    /// <summary>Marks this write and all earlier ones as durable. Repeating the call changes nothing.</summary>
    public void Complete(PersistToken token)
    {
        Invariant.Holds(token.Value >= 1 && token.Value <= _issued, "a completed write was issued");
        var done = 0;
        while (done < _outstanding.Count && _outstanding[done].Number <= token.Value)
        {
            Persisted = LogIndex.Max(Persisted, _outstanding[done].Proves);
            done++;
        }

        _outstanding.RemoveRange(0, done);
        _completed = Math.Max(_completed, token.Value);
    }

    /// <summary>An outstanding write, with the last index that its completion proves to be durable.</summary>
    private struct Write
    {
        public long Number;
        public LogIndex Proves;
    }
}
