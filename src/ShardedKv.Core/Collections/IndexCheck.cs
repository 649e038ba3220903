using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Finds reasons why this program's lookups could miss values that an index has.</summary>
internal sealed class IndexCheck<T>(KvCollection<T> collection, IKvStore store)
{
    /// <summary>So many values are taken from each end, because IDs often grow with time.</summary>
    private const int SampleSize = 100;

    private readonly CollectionReader<T> _reader = new(collection, KvStore.LinearizableOf(store));

    /// <summary>Computes the entries of some values again, and compares them with the stored ones.</summary>
    /// <returns>At most one warning for each index.</returns>
    public async Task<List<string>> SampleAsync(CancellationToken cancellation)
    {
        var warnings = new Dictionary<StoredIndex, string>();
        List<(StoredIndex Stored, KvIndex<T> Own)> indexes = [];
        foreach (var stored in await IndexesAsync(cancellation).ConfigureAwait(false))
        {
            try
            {
                indexes.Add((stored, collection.Own(stored)));
            }
            catch (KvIndexException different)
            {
                warnings[stored] = different.Message;
            }
        }

        indexes.RemoveAll(index => !index.Stored.IsComplete);
        if (indexes.Count == 0)
        {
            return [.. warnings.Values];
        }

        var first = _reader.AllValues with { Limit = SampleSize };
        var sample = _reader.ValuesAsync(first, cancellation).Take(SampleSize)
            .Concat(_reader.ValuesAsync(first with { Descending = true }, cancellation).Take(SampleSize));
        await foreach (var row in sample.ConfigureAwait(false))
        {
            foreach (var (stored, own) in indexes.Where(index => !warnings.ContainsKey(index.Stored)))
            {
                if (FaultOf(own, stored, row) is { } fault)
                {
                    warnings[stored] = fault;
                }
            }
        }

        // An index that was dropped meanwhile has lost entries for that reason.
        var remaining = await IndexesAsync(cancellation).ConfigureAwait(false);
        return [.. remaining.Select(warnings.GetValueOrDefault).OfType<string>()];
    }

    /// <summary>The warnings about what this process has put, found or asked for so far.</summary>
    public IEnumerable<string> LocalTimes() =>
        from index in collection.Indexes
        where index.HasMetLocalTime
        select $"The index '{index.Name}' of '{collection.Name}' has got a DateTime in local time. It compares that as "
            + "an instant, so it differs from an equal DateTime of another Kind. Use UTC, DateOnly or DateTimeOffset "
            + "in the field and in its queries.";

    private async Task<IEnumerable<StoredIndex>> IndexesAsync(CancellationToken cancellation) =>
        (await _reader.DefinitionAsync(cancellation).ConfigureAwait(false))?.Indexes ?? [];

    private string? FaultOf(KvIndex<T> own, StoredIndex stored, ValueOfId row)
    {
        try
        {
            var number = FieldEncoding.OfIndexNumber(stored.Number);
            return own.EntriesOf(stored, row.Id, _reader.ValueOf(row.Id, row.Stored)).ToHashSet()
                .SetEquals(row.Stored.Entries.Where(entry => entry.Span.StartsWith(number)))
                ? null
                : collection.ChangedFunction(own.Name, row.Id);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return $"The index '{own.Name}' of '{collection.Name}' cannot compute the field of "
                + $"'{TextKeys.Excerpt(row.Id)}': {failure.Message}";
        }
    }
}
