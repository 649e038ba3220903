using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>How far one lookup, listing or count of a transaction has come. Until it is told, it stands for the whole
/// collection.</summary>
internal sealed class RangeProgress(bool isCount)
{
    /// <summary>Null if it reads in the order of IDs. The bounds are then IDs, and otherwise places.</summary>
    public IndexQuery? Query { get; set; }

    /// <summary>Null is the beginning.</summary>
    public Key? First { get; set; }

    /// <summary>Null is the end.</summary>
    public Key? Last { get; set; }

    public RangeRead ToRead()
    {
        var (low, high) = Query?.IsDescending == true ? (Last, First) : (First, Last);
        var bounds = FieldRanges.Of(low?.Span.ToArray() ?? [], high is { } end ? [.. end.Span, 0] : null);
        return Query is null
            ? RangeRead.OfIds(bounds, isCount)
            : new(
                [
                    new([.. Query.Order.Parts.Select(part => part with { Fields = part.Fields.Intersect(bounds) })]),
                    .. Query.Others,
                ],
                isCount);
    }
}

/// <summary>Collects the lookups, listings and counts of one attempt of a transaction. The class is thread-safe.
/// </summary>
/// <param name="view">The transaction's store. A projection's handler may read through another one.</param>
/// <param name="level">Knows whether the cluster can check reads.</param>
internal sealed class TransactionRanges(KvStore view, LevelWatch level)
{
    /// <summary>If the reads of a collection take more bytes, the whole collection counts as read.</summary>
    private const int BytesMax = 256 * 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, (Task<SessionToken?> Since, List<RangeProgress> Ranges)> _collections = [];

    public LevelWatch Level => level;

    /// <summary>No ID has the byte that ends a name, so it reads nothing, and waits for no lock.</summary>
    public static Scan ScanOfRevisions(CollectionKeys keys) =>
        new(KeyRange.Prefix(keys.Value([CollectionKeys.NameEnd]))) { Content = ScanContent.Keys, Limit = 1 };

    /// <summary>To be awaited before the read begins.</summary>
    public async Task<RangeProgress> BeginAsync(CollectionKeys keys, bool isCount, CancellationToken cancellation)
    {
        var range = new RangeProgress(isCount);
        (Task<SessionToken?> Since, List<RangeProgress> Ranges) known;
        lock (_lock)
        {
            if (!_collections.TryGetValue(keys.Name, out known) || known.Since.IsFaulted)
            {
                known = _collections[keys.Name] = (RevisionsAsync(keys, cancellation), []);
            }

            known.Ranges.Add(range);
        }

        await known.Since.ConfigureAwait(false);
        return range;
    }

    /// <summary>What the commit has to check.</summary>
    public ImmutableArray<CollectionReads> ToReads()
    {
        lock (_lock)
        {
            return
            [
                .. from collection in _collections
                   let since = collection.Value.Since
                   where since is { IsCompletedSuccessfully: true, Result: not null }
                   select ReadsOf(new(collection.Key), since.Result!, collection.Value.Ranges),
            ];
        }
    }

    private static CollectionReads ReadsOf(CollectionKeys keys, SessionToken since, List<RangeProgress> ranges) =>
        ranges.Count <= CollectionReads.RangesMax
        && new CollectionReads(keys, since, [.. ranges.Select(range => range.ToRead())])
            is { Encoded.Length: <= BytesMax } exact
            ? exact
            : new(keys, since, [RangeRead.OfIds(FieldRanges.Everything, isCount: false)]);

    /// <returns>Null if the cluster cannot check reads yet.</returns>
    private async Task<SessionToken?> RevisionsAsync(CollectionKeys keys, CancellationToken cancellation)
    {
        if (await level.IsKnownToBeBelowAsync(view, cancellation).ConfigureAwait(false))
        {
            return null;
        }

        var reply =
            (Scanned)await view.WithoutPrefix().SendAsync(ScanOfRevisions(keys), cancellation).ConfigureAwait(false);
        return reply.Seen.With(reply.Mark);
    }
}
