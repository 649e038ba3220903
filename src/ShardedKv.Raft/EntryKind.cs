namespace ShardedKv.Raft;

/// <summary>Says what an entry's payload contains. The numbers are sent and stored, so they must not change.</summary>
internal enum EntryKind
{
    /// <summary>
    /// A new leader's first entry, which has no payload. Committing it also commits the entries of earlier terms (Raft
    /// §5.4.2, §8).
    /// </summary>
    Noop = 0,

    /// <summary>Commands for the state machine, which Raft does not interpret.</summary>
    Normal = 1,

    /// <summary>A change of the group's members.</summary>
    Membership = 2,
}
