using Akka.Persistence.Query;

namespace ShardedKv.Persistence.Copying;

/// <summary>Copies events in the order of the source's offsets.</summary>
internal sealed class OrderedCopy(PluginClient source, PluginClient target, ICopyTarget writer, CopyTotals totals)
{
    private const int EventsAtOnce = 500;
    private const int IdsAtOnce = 16;

    /// <summary>Beyond this many IDs, the target is asked again for their highest numbers.</summary>
    private const int RememberedIdsMax = 200_000;

    private readonly Dictionary<string, long> _highest = new(StringComparer.Ordinal);

    public async Task RunAsync(IAsyncEnumerable<EventEnvelope> envelopes, CancellationToken cancellation)
    {
        var batch = new List<EventEnvelope>();
        await foreach (var envelope in envelopes.WithCancellation(cancellation).ConfigureAwait(false))
        {
            batch.Add(envelope);
            if (batch.Count == EventsAtOnce)
            {
                await CopyAsync(batch).ConfigureAwait(false);
                batch.Clear();
            }
        }

        await CopyAsync(batch).ConfigureAwait(false);
    }

    private async Task CopyAsync(List<EventEnvelope> batch)
    {
        var missing = new Dictionary<string, Queue<CopiedEvent>>(StringComparer.Ordinal);
        foreach (var some in batch.GroupBy(envelope => envelope.PersistenceId).Chunk(IdsAtOnce))
        {
            foreach (var (id, highest, events) in await Task.WhenAll(some.Select(MissingAsync)).ConfigureAwait(false))
            {
                missing[id] = new Queue<CopiedEvent>(events);
                _highest[id] = events is [.., var last] ? last.SequenceNr : highest;
            }
        }

        // An event that the source's query has skipped goes just before the next one of its ID.
        var ordered = new List<CopiedEvent>();
        foreach (var envelope in batch)
        {
            for (var left = missing[envelope.PersistenceId]; left.TryPeek(out var next) && next.SequenceNr <= envelope.SequenceNr;)
            {
                ordered.Add(left.Dequeue());
            }
        }

        await writer.WriteAsync(ordered).ConfigureAwait(false);
        totals.Add(report => report with { CopiedEvents = report.CopiedEvents + ordered.Count });
        if (_highest.Count > RememberedIdsMax)
        {
            _highest.Clear();
        }
    }

    private async Task<(string Id, long Highest, List<CopiedEvent> Events)> MissingAsync(IGrouping<string, EventEnvelope> envelopes)
    {
        var id = envelopes.Key;
        var highest = _highest.TryGetValue(id, out var remembered) ? remembered : await target.HighestAsync(id).ConfigureAwait(false);
        var known = envelopes.DistinctBy(envelope => envelope.SequenceNr).ToDictionary(envelope => envelope.SequenceNr);
        var last = known.Keys.Max();
        return (id, highest, last <= highest ? [] : await source.ReadAsync(id, highest + 1, last, long.MaxValue, known).ConfigureAwait(false));
    }
}
