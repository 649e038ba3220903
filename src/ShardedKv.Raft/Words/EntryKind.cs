namespace ShardedKv.Raft;

/// <summary>What an entry's payload is. The numbers are on the wire and in journals.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum EntryKind
{
    /// <summary>Empty; a leader's first entry, which lets it commit what earlier terms left (Raft §5.4.2, §8).</summary>
    Noop = 0,

    /// <summary>Commands of the state machine; opaque here.</summary>
    Normal = 1,

    /// <summary>A change of the group's members.</summary>
    Membership = 2,
}
