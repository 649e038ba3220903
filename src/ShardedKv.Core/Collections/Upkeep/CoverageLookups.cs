using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Finds values by their <see cref="Coverage"/>, without visiting the others.</summary>
internal sealed class CoverageLookups(CollectionStore store, Func<byte[], bool> isWanted)
{
    /// <summary>Wants the values that lack one of the indexes with these numbers.</summary>
    public static CoverageLookups Lacking(CollectionStore store, int[] numbers) =>
        new(store, coverage => !Coverage.HasAll(coverage, numbers));

    public async IAsyncEnumerable<ValueOfId> ValuesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var page in PagesAsync(ScanContent.Values, cancellation).ConfigureAwait(false))
        {
            foreach (var (place, revision, value) in page.Rows)
            {
                // A value that is too large for a reply comes without its content.
                var id = Key.Of(IndexPlace.IdOf(place.Span));
                var found = value.IsEmpty
                    ? await store.Whole.ReadAsync(store.Keys.Value(id.Span), cancellation).ConfigureAwait(false)
                    : new Found(value, revision);
                if (found is not null)
                {
                    yield return new(id, StoredValue.Decode(found.Value)!, found.Revision);
                }
            }
        }
    }

    public ValueTask<long> CountAsync(CancellationToken cancellation) =>
        PagesAsync(ScanContent.Count, cancellation).Select(page => page.Skipped).SumAsync(cancellation);

    private async IAsyncEnumerable<LookedUp> PagesAsync(
        ScanContent content, [EnumeratorCancellation] CancellationToken cancellation)
    {
        byte[] from = [];
        while (await ReadAsync(from, null, null, ScanContent.Keys, 1, cancellation).ConfigureAwait(false) is { } first
            && (first.Rows is [var row, ..] ? row.Key : first.Next) is { } place)
        {
            var coverage = IndexPlace.FieldOf(place.Span).ToArray();
            from = FieldEncoding.Behind(coverage);
            for (Key? after = null; isWanted(coverage)
                && await ReadAsync(coverage, from, after, content, StepPace.PutsMax, cancellation)
                    .ConfigureAwait(false) is { } page;)
            {
                yield return page;
                if ((after = page.Next) is null)
                {
                    break;
                }
            }
        }
    }

    /// <returns>Null if the collection has no local entries.</returns>
    private async Task<LookedUp?> ReadAsync(
        byte[] from, byte[]? to, Key? after, ScanContent content, int limit, CancellationToken cancellation)
    {
        for (var attempts = store.Attempts();
            await store.DefinitionAsync(cancellation)
                .ConfigureAwait(false) is { Layout: not CollectionLayout.Global } known;
            await store.PauseAsync(attempts, cancellation).ConfigureAwait(false))
        {
            var lookup = new Lookup(store.Keys, known.Revision, IndexQuery.Of(Coverage.Index, from, to))
            {
                After = after,
                Content = content,
                Limit = limit,
            };
            if (await store.TryLookUpAsync(lookup, cancellation).ConfigureAwait(false) is { } page)
            {
                return page;
            }

            store.Forget();
        }

        return null;
    }
}
