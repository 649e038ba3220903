using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Requests;

/// <summary>Enumerates all pages of a <see cref="Scan"/>.</summary>
public static class KvStoreScans
{
#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
    /// <summary>
    /// Yields every row of a scan. The next page is fetched while you process the current one, so at most two pages are
    /// in memory.
    /// </summary>
    /// <param name="store">The store to read.</param>
    /// <param name="scan">The scan. Its <see cref="Scan.Limit"/> is the page size, not a limit on the total.</param>
    /// <param name="deadline">The deadline for each page. Null uses the store's default.</param>
    /// <exception cref="ScanException">
    /// A page could not be read. The rows before it are valid, and <see cref="ScanException.After"/> says where to
    /// continue.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// The scan asks for <see cref="ScanContent.Count"/>. Send such a scan with <see cref="IKvStore.AskAsync"/>.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public static async IAsyncEnumerable<ScannedRow> ScanAsync(
        this IKvStore store, Scan scan, TimeSpan? deadline = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        if (scan.Content == ScanContent.Count)
        {
            throw new ArgumentException(
                "A scan that only counts returns no rows. Send it with AskAsync.", nameof(scan));
        }

        var asked = store.AskAsync(scan, deadline, cancellation);
        while (true)
        {
            var reply = await asked.ConfigureAwait(false);
            if (reply is not Scanned part)
            {
                throw new ScanException(reply, scan.After);
            }

            scan = scan with { After = part.Next };
            asked = part.Next is null ? asked : store.AskAsync(scan, deadline, cancellation);
            foreach (var row in part.Rows)
            {
                yield return row;
            }

            if (part.Next is null)
            {
                yield break;
            }
        }
    }
#pragma warning restore RS0030
}

/// <summary>A scan stopped before its end because a page could not be read.</summary>
/// <param name="reply">The failure reply.</param>
/// <param name="after">The key after which to continue, or null to start from the beginning.</param>
public sealed class ScanException(KvReply reply, Keys.Key? after)
    : Exception($"The scan stopped before it was complete: {reply}")
{
    /// <summary>The failure reply that the store gave instead of the page.</summary>
    public KvReply Reply { get; } = reply;

    /// <summary>Pass this as <see cref="Scan.After"/> to continue the scan. Null means from the beginning.</summary>
    public Keys.Key? After { get; } = after;
}
