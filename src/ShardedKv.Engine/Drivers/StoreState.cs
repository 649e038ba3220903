using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Drivers;

/// <summary>The position and membership that a store has after it is opened.</summary>
/// <param name="Applied">The position of the last applied entry, or of the snapshot that replaced the store.</param>
/// <param name="Membership">The last membership that the store has applied (<c>StoredMembership</c>). Null if it has
/// applied no change, so that the group's initial members are in force.</param>
internal sealed record StoreState(LogPosition Applied, Membership? Membership)
{
    public static StoreState Empty { get; } = new(LogPosition.Zero, null);
}
