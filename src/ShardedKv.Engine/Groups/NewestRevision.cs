using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>A shard's revision as the applying thread knows it, and whether some of its keys are locked, for readers on any thread: without it each read would look up the shard's record
/// beside its row.</summary>
/// <remarks>As <see cref="Ownership"/>: it is published before the batch that makes it true is written. Who holds a snapshot and then looks here finds
/// the revision of his position, or a later one, and then asks the snapshot. Looked up beside the row, it makes a get of a cached page take 1.6 times as
/// long.</remarks>
internal sealed class NewestRevision
{
    private volatile Known? known;

    /// <summary>Of the newest entry that is applied, or about to be.</summary>
    public Revision Now => known?.Revision ?? default;

    public void Publish(Revision revision, bool hasLocks, LogIndex since)
    {
        if (known is not { } before || before.Revision != revision || before.HasLocks != hasLocks)
        {
            known = new Known(revision, hasLocks, since);
        }
    }

    /// <returns>Null: the snapshot is asked.</returns>
    public Known? At(LogIndex index) => known is { } newest && newest.Since <= index ? newest : null;

    public sealed record Known(Revision Revision, bool HasLocks, LogIndex Since);
}
