using System.Buffers.Binary;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Repairs;

/// <summary>Tells the <see cref="RepairListener"/> of every process which entities a repair holds.</summary>
internal static class RepairNews
{
    /// <summary>A process that takes longer has crashed or is cut off. It catches up if it comes back.</summary>
    public static readonly TimeSpan ConfirmationMax = TimeSpan.FromSeconds(5);

    /// <summary>They take no more room than a page of the index. A larger repair names all entities.</summary>
    private const int HashesMax = 10_000;

    private static readonly RetryPolicy Polls = new() { PauseMax = TimeSpan.FromMilliseconds(50) };

    /// <summary>Returns when the actors of these entities have been restarted, and so wait for the repair.</summary>
    public static async Task AnnounceAsync(StoreCalls store, IndexKeys keys, IEnumerable<EntityHold> holds)
    {
        ushort[] hashes = [.. holds.Where(hold => hold.IsHeld).Select(hold => hold.Entity.ShortHash).Distinct()];
        if (hashes.Length == 0)
        {
            return;
        }

        byte[] news = hashes.Length > HashesMax ? [] : [.. hashes.SelectMany(hash => (byte[])[(byte)(hash >> 8), (byte)hash])];
        var done = await store.ExpectAsync<TransactionDone>(new Transaction([], [new Put(keys.Repaired, news)], []))
            .ConfigureAwait(false);
        var (revision, polls) = (((Done)done.Replies[0]).Revision.Value, new RetryLoop(Polls, ConfirmationMax));
        var late = store.PagesAsync(new Scan(keys.RepairNews) { After = keys.Repaired })
            .SelectMany(rows => rows.Where(row => JournalKeys.NumberOf(row.Value.Span) < revision));
        while (await late.AnyAsync().ConfigureAwait(false) && polls.NextPause() is { } pause)
        {
            await Task.Delay(pause, store.Cancellation).ConfigureAwait(false);
        }

        // The next repair does not wait for them again.
        await foreach (var row in late.ConfigureAwait(false))
        {
            await store.CommitAsync([StoreCalls.Unchanged(row.Key, row.Revision)], [new Delete(row.Key)])
                .ConfigureAwait(false);
        }
    }

    /// <param name="news">A value of <see cref="IndexKeys.Repaired"/>.</param>
    /// <returns>Null for all entities.</returns>
    public static HashSet<ushort>? HashesIn(ReadOnlyMemory<byte> news) => news.IsEmpty
        ? null
        : [.. news.ToArray().Chunk(sizeof(ushort)).Select(hash => BinaryPrimitives.ReadUInt16BigEndian(hash))];
}
