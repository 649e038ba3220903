using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Store;

/// <summary>Keeps a group's Raft membership as a row in its store. The row is the payload of the newest applied
/// membership entry.</summary>
/// <remarks>After a snapshot has been installed, a store can be ahead of its Raft log. This row then tells the replica
/// who votes.</remarks>
internal static class StoredMembership
{
    /// <summary>Adds the row to the batch if the entry changes the membership. Call it for every applied
    /// entry.</summary>
    public static void Record(Entry entry, StoreBatch batch)
    {
        if (entry.Kind == EntryKind.Membership)
        {
            batch.Put(StoreKeys.Membership, entry.Payload);
        }
    }

    /// <returns>Null if no membership entry has been applied.</returns>
    /// <exception cref="MessageFormatException">The row is of a newer format, or damaged.</exception>
    public static Membership? Load(IStoreSnapshot snapshot) =>
        snapshot.TryGet(StoreKeys.Membership, out var row) ? MembershipCodec.Decode(row) : null;
}
