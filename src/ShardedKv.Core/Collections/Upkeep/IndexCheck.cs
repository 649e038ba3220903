using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Finds reasons why this program's lookups could miss values that an index has.</summary>
internal sealed class IndexCheck<T>(KvCollection<T> collection, IKvStore store)
{
    /// <summary>So many values are taken from each end, because IDs often grow with time.</summary>
    private const int SampleSize = 100;

    private readonly CollectionStore _store = collection.In(store).Current;

    /// <summary>Computes the entries of some values again, and compares them with the stored ones.</summary>
    /// <returns>At most one warning for each index.</returns>
    public async Task<List<string>> SampleAsync(CancellationToken cancellation)
    {
        var warnings = new Dictionary<StoredIndex, string>();
        List<StoredIndex> indexes = [];
        if (await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false) is not { } definition)
        {
            return [];
        }

        foreach (var stored in definition.Indexes)
        {
            try
            {
                collection.CheckPuts(definition, stored);
                indexes.AddRange(stored.IsComplete && collection.Find(stored) is not null ? [stored] : []);
            }
            catch (KvIndexException different)
            {
                warnings[stored] = different.Message;
            }
        }

        if (indexes.Count == 0)
        {
            return [.. warnings.Values];
        }

        var first = new Scan(_store.Keys.Values) { Limit = SampleSize };
        var sample = _store.ValuesAsync(first, cancellation).Take(SampleSize)
            .Concat(_store.ValuesAsync(first with { Descending = true }, cancellation).Take(SampleSize));
        await foreach (var row in sample.ConfigureAwait(false))
        {
            foreach (var stored in indexes.Where(index => !warnings.ContainsKey(index)))
            {
                if (FaultOf(definition, stored, row) is { } fault)
                {
                    warnings[stored] = fault;
                }
            }
        }

        // An index that was dropped meanwhile has lost entries for that reason.
        var remaining = (await _store.ReadDefinitionAsync(cancellation).ConfigureAwait(false))?.Indexes ?? [];
        return [.. remaining.Select(warnings.GetValueOrDefault).OfType<string>()];
    }

    /// <summary>The warnings about what this process has put, found or asked for so far.</summary>
    public IEnumerable<string> LocalTimes() =>
        from index in collection.Indexes
        where index.HasMetLocalTime
        select $"The index '{index.Name}' of '{collection.Name}' has got a DateTime in local time. It compares that as "
            + "an instant, so it differs from an equal DateTime of another Kind. Use UTC, DateOnly or DateTimeOffset "
            + "in the field and in its queries.";

    private string? FaultOf(StoredCollection definition, StoredIndex index, ValueOfId row)
    {
        try
        {
            return row.Stored.FieldsIn(definition, index, row.Id) is { } stored
                && !collection.Compute(_store, index, row.Id, row.Stored)!.ToHashSet().SetEquals(stored)
                    ? collection.ChangedFunction(index.Name, row.Id)
                    : null;
        }
        catch (KvException failure)
        {
            return failure.Message;
        }
    }
}
