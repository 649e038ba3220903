using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>
/// Typed reads, which are linearizable unless <see cref="KvViews.WithReadTier"/> chooses another tier. They retry until
/// the store's deadline, and then throw a <see cref="KvException"/>.
/// </summary>
/// <remarks>
/// In listings and watches, bytes of a key that are not UTF-8 appear as U+FFFD.
/// </remarks>
public static class KvReads
{
    /// <summary>Reads the value of a key.</summary>
    /// <returns>
    /// The value, or the type's default if the key is absent. For a value type, ask for <c>int?</c> rather than
    /// <c>int</c> to tell the difference.
    /// </returns>
    public static async Task<T?> GetAsync<T>(
        this IKvStore store, string key, CancellationToken cancellation = default)
    {
        var view = HiddenModel.ViewOf(store, key);
        if (!view.TryReadOfHandler(key, out var found) && !view.TryReadAtOnce(key, out found, cancellation))
        {
            found = await view.ReadAsync(TextKeys.Of(key), cancellation).ConfigureAwait(false);
        }

        return found is null ? default : view.Options.Serializer.Decode<T>(key, found.Value);
    }

    /// <summary>Reads the value of a key together with its revision and its time to live.</summary>
    /// <returns>The entry, or null if the key is absent.</returns>
    public static async Task<KvEntry<T>?> GetEntryAsync<T>(
        this IKvStore store, string key, CancellationToken cancellation = default)
    {
        var view = HiddenModel.ViewOf(store, key);
        if (!view.TryReadOfHandler(key, out var found) && !view.TryReadAtOnce(key, out found, cancellation))
        {
            found = await view.ReadAsync(TextKeys.Of(key), cancellation).ConfigureAwait(false);
        }

        return found is null
            ? null
            : new(key, view.Options.Serializer.Decode<T>(key, found.Value), found.Revision, found.ExpiresIn);
    }

    /// <summary>
    /// Lists the keys that begin with a prefix, with their values, in the byte order of their UTF-8 encoding. A listing
    /// is not a snapshot, but it returns each key that exists throughout exactly once.
    /// </summary>
    /// <param name="prefix">An empty prefix lists all keys.</param>
    public static async IAsyncEnumerable<KvEntry<T>> ScanAsync<T>(
        this IKvStore store, string prefix, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var view = HiddenModel.ViewOf(store, prefix);
        await foreach (var row in RowsAsync(view, prefix, ScanContent.Values, cancellation).ConfigureAwait(false))
        {
            var bytes = await view.ContentOfAsync(row.Key, row.Value, cancellation).ConfigureAwait(false);
            var value = view.Options.Serializer.Decode<T>(row.Key, bytes);
            yield return new(TextKeys.TextOf(row.Key), value, row.Revision, row.ExpiresIn);
        }
    }

    /// <summary>Like <see cref="ScanAsync"/>, but lists only the keys.</summary>
    public static IAsyncEnumerable<string> ScanKeysAsync(
        this IKvStore store, string prefix, CancellationToken cancellation = default) =>
        RowsAsync(HiddenModel.ViewOf(store, prefix), prefix, ScanContent.Keys, cancellation)
            .Select(row => TextKeys.TextOf(row.Key));

    /// <summary>Counts the keys that begin with a prefix. The shards are counted at different instants.</summary>
    public static async Task<long> CountAsync(
        this IKvStore store, string prefix, CancellationToken cancellation = default)
    {
        var scan = new Scan(TextKeys.RangeOf(prefix)) { Content = ScanContent.Count };
        var view = HiddenModel.ViewOf(store, prefix);
        return UncommittedRows.OfHandler(view, scan.Range) is []
            ? ((Scanned)await view.SendAsync(scan, cancellation).ConfigureAwait(false)).Count
            : await RowsAsync(view, prefix, ScanContent.Keys, cancellation).LongCountAsync(cancellation)
                .ConfigureAwait(false);
    }

    private static IAsyncEnumerable<ScannedRow> RowsAsync(
        KvStore store, string prefix, ScanContent content, CancellationToken cancellation)
    {
        var scan = new Scan(TextKeys.RangeOf(prefix)) { Content = content };
        var stored = store.RowsAsync(scan, cancellation);
        return KvTransaction.Ambient is null ? stored : stored.With(() => UncommittedRows.OfHandler(store, scan.Range));
    }

    internal static async IAsyncEnumerable<ScannedRow> RowsAsync(
        this KvStore store, Scan scan, [EnumeratorCancellation] CancellationToken cancellation)
    {
        do
        {
            var page = (Scanned)await store.SendAsync(scan, cancellation).ConfigureAwait(false);
            foreach (var row in page.Rows)
            {
                yield return row;
            }

            scan = scan with { After = page.Next };
        }
        while (scan.After is not null);
    }
}
