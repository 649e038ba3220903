using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>Publishes a shard's newest revision, and whether transactions have locked any of its keys, from the
/// applying thread to readers on any thread.</summary>
/// <remarks>
/// <para>Without this cache every read would also look up the shard's record, which makes a get of a cached page take
/// 1.6 times as long.</para>
/// <para>Like <see cref="Ownership"/>, a value is published before its entry's batch is written. A reader that takes a
/// snapshot first therefore finds either the value for that snapshot or a later one. If it is a later one, the reader
/// uses the shard's record in the snapshot instead.</para>
/// </remarks>
internal sealed class NewestRevision
{
    private volatile Known? known;

    /// <summary>The revision as of the newest entry that has been applied or is about to be written.</summary>
    public Revision Current => known?.Revision ?? default;

    public void Publish(Revision revision, bool hasLocks, LogIndex since)
    {
        if (known is not { } before || before.Revision != revision || before.HasLocks != hasLocks)
        {
            known = new Known(revision, hasLocks, since);
        }
    }

    /// <returns>The value for a snapshot at <paramref name="index"/>, or null if the caller must read the shard's
    /// record from the snapshot.</returns>
    public Known? At(LogIndex index) => known is { } newest && newest.Since <= index ? newest : null;

    /// <summary>A published value, which is valid from the log index <paramref name="Since"/> on.</summary>
    public sealed record Known(Revision Revision, bool HasLocks, LogIndex Since);
}
