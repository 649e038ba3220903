using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Checks that a cluster can hold a journal, and that the stored journal fits this process's settings.
/// </summary>
internal static class JournalLayout
{
    private const int Format = 1;

    /// <summary>Creates the journal if it does not exist.</summary>
    /// <param name="isSeparate">Whether a later call of <c>WithShardedKvPersistence</c> has added it.</param>
    public static async Task PrepareAsync(StoreCalls store, JournalKeys keys, bool isSeparate)
    {
        if (await ReadAsync(store, keys.Index).ConfigureAwait(false) is not { } layout)
        {
            await CheckClusterAsync(store, keys).ConfigureAwait(false);
            var wanted = new Layout { Format = Format, Partitions = keys.Partitions.Length };
            Put[] marks = isSeparate ? [new Put(keys.Index.Separate, Array.Empty<byte>())] : [];
            await store.CommitAsync(
                [StoreCalls.Unchanged(keys.Index.Layout, null)],
                [new Put(keys.Index.Layout, wanted.ToByteArray()), .. marks]).ConfigureAwait(false);
            layout = (await ReadAsync(store, keys.Index).ConfigureAwait(false))!;
        }

        if (layout.Partitions != keys.Partitions.Length)
        {
            throw new KvPersistenceException(
                $"The journal was created with {layout.Partitions} partitions, but the setting 'partitions' is "
                + $"{keys.Partitions.Length}. The number cannot be changed; set it to {layout.Partitions}.");
        }
    }

    /// <returns>Null if the journal has never been used.</returns>
    public static async Task<Layout?> ReadAsync(StoreCalls store, IndexKeys keys)
    {
        var layout = await store.GetAsync(keys.Layout).ConfigureAwait(false) is { } found
            ? Layout.Parser.ParseFrom(found.Value.Span)
            : null;
        return layout is null or { Format: Format }
            ? layout
            : throw new KvPersistenceException(
                $"The journal has format {layout.Format}, but this version reads only format {Format}. Upgrade it.");
    }

    private static async Task CheckClusterAsync(StoreCalls store, JournalKeys keys)
    {
        // These keys have the same hash tag, so they are in several shards only if the cluster ignores tags.
        var probe = new Batch([.. Enumerable.Range(0, 64).Select(number => new Get(keys.Index.Ids[number]))]);
        switch (await store.AskAsync(probe).ConfigureAwait(false))
        {
            case Rejected { Reason: RejectReason.SeveralShards } rejected:
                throw new KvPersistenceException(
                    "This cluster hashes whole keys, but Akka.Persistence needs hash tags to keep an actor's events in "
                    + "one shard. Restore a backup into a new cluster with sharded-kv.limits.hashing = tag.",
                    rejected);
            case not BatchDone and var failure:
                throw KvPersistenceException.Of("Cannot create the journal", failure);
        }
    }
}
