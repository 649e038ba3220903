using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Drivers;

/// <summary>Records in a journal event that the start of the log has moved. It takes effect before the event's entries
/// are added. Everything up to <see cref="Position"/> is durable in the store.</summary>
/// <remarks>The only cases are <see cref="Compact"/> and <see cref="LogReset"/>. The writer chooses between them
/// because it has the whole log, while a reader whose oldest events are deleted could not tell. A start that leaves the
/// log empty is always a reset, so that no stale entries in the journal survive it. Only the journal records the log's
/// start. The store has its own position and membership.</remarks>
internal abstract record StartChange
{
    private protected StartChange(LogPosition position)
    {
        Position = position;
    }

    /// <summary>The position after which the log now begins.</summary>
    public LogPosition Position { get; }
}

/// <summary>Discards the entries up to and including the position, and keeps the later ones.</summary>
/// <param name="Membership">The membership in force at the position.</param>
internal sealed record Compact(LogPosition Position, Membership Membership) : StartChange(Position);

/// <summary>Discards all entries, because the log did not contain the position or had nothing after it.</summary>
/// <param name="Membership">The membership in force at the position. Null in events of versions that had no membership
/// changes.</param>
internal sealed record LogReset(LogPosition Position, Membership? Membership) : StartChange(Position);
