using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Runs a query as a listing, a page or a count.</summary>
internal sealed class IndexLookup<T>(KvCollection<T> collection, CollectionReader<T> reader, FieldQuery query)
{
    /// <summary>Many callers take only a screenful of results, so the first page is short. The next ones grow.
    /// </summary>
    private const int FirstRows = 25;

    private const int RowsMax = 500;

    /// <summary>How many of its results a lookup remembers, at about 40 bytes each.</summary>
    public int RememberedMax { get; init; } = 1_000_000;

    public IAsyncEnumerable<KvEntry<T>> FindAsync(CancellationToken cancellation) =>
        FindAsync(static (entry, _) => entry, cancellation);

    /// <summary>A caller that changes what it finds can move a value ahead in the index, and would find it there again,
    /// perhaps for ever. So the lookup remembers its results. When it cannot remember more, it no longer goes beyond
    /// the entry that is then the last.</summary>
    /// <param name="resultOf">Also gets the bytes that the value takes in the store.</param>
    public async IAsyncEnumerable<TResult> FindAsync<TResult>(
        Func<KvEntry<T>, int, TResult> resultOf, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (matches, after, last) = (new MatchReader<T>(collection, reader, query), default(Key?), default(Key?));
        var returned = query.Order.HasOneField ? null : new HashSet<UInt128>(FirstRows);
        for (var rows = FirstRows;
            await matches.ReadAsync(after, rows, 0, hasRepeats: true, cancellation)
                .ConfigureAwait(false) is var (pages, page);
            rows = Math.Min(4 * rows, RowsMax))
        {
            foreach (var entry in page.Entries)
            {
                if (last is { } end && page.Query.IsAfter(entry.Place, end))
                {
                    yield break;
                }

                if (matches.MatchOf(pages, page, entry) is { } match && (returned is null || (last is null
                    ? returned.Add(FingerprintOf(match.Id.Span))
                    : !returned.Contains(FingerprintOf(match.Id.Span)) && matches.IsFirst(pages, page, match))))
                {
                    last ??= returned?.Count == RememberedMax
                        ? await LastPlaceAsync(cancellation).ConfigureAwait(false) ?? match.Place
                        : null;
                    matches.Reached(match.Place);
                    yield return resultOf(Checked(pages, match), match.Found.Value.Length);
                    matches.Reached(page.Next);
                }
            }

            if ((after = page.Next) is null)
            {
                yield break;
            }
        }
    }

    public async Task<KvPage<T>> PageAsync(KvPaging paging, CancellationToken cancellation)
    {
        var cursor = new PageCursor(collection.Name, query);
        var (matches, start) = (new MatchReader<T>(collection, reader, query), cursor.PlaceIn(paging.After));
        var (entries, ids) = (new List<KvEntry<T>>(Math.Min(paging.Size, RowsMax)), new HashSet<Key>());
        var (after, toSkip, last, next) = (start, (long)paging.Offset, default(Key), default(string));

        // One more result than the page has tells whether there is a next page.
        for (var rows = Math.Min(paging.Size + 1, RowsMax);
            await matches.ReadAsync(after, rows, toSkip, hasRepeats: false, cancellation)
                .ConfigureAwait(false) is var (pages, page);
            rows = page.Skipped > 0 ? rows : Math.Min(4 * rows, RowsMax))
        {
            toSkip -= page.Skipped;
            foreach (var entry in page.Entries)
            {
                if (matches.MatchOf(pages, page, entry) is not { } match || ids.Contains(match.Id))
                {
                    continue;
                }

                if (toSkip > 0)
                {
                    toSkip--;
                }
                else if (entries.Count < paging.Size)
                {
                    entries.Add(Checked(pages, match));
                    ids.Add(match.Id);
                    last = match.Place;
                }
                else
                {
                    next = cursor.TextOf(last.Span, page.IsOfScan);
                    break;
                }
            }

            if (next is not null || (after = page.Next) is null)
            {
                break;
            }
        }

        // A count comes from a later instant, and must not contradict the page.
        var seen = paging.Offset - toSkip + entries.Count + (next is null ? 0 : 1);
        return new(entries, next, !paging.WithTotal ? null
            : start is null && next is null ? seen
            : Math.Max(seen, await CountAsync(cancellation).ConfigureAwait(false)));
    }

    public async Task<long> CountAsync(CancellationToken cancellation)
    {
        var matches = new MatchReader<T>(collection, reader, query.ToCount()) { IsCount = true };
        if (await matches.TryCountAsync(cancellation).ConfigureAwait(false) is { } counted)
        {
            return counted;
        }

        var (after, count) = (default(Key?), 0L);
        while (await matches.ReadAsync(after, RowsMax, 0, hasRepeats: false, cancellation)
            .ConfigureAwait(false) is var (pages, page))
        {
            count += page.Entries.Count(entry => matches.MatchOf(pages, page, entry) is not null);
            if ((after = page.Next) is null)
            {
                break;
            }
        }

        return count;
    }

    /// <summary>A short ID stands for itself, together with its length.</summary>
    private static UInt128 FingerprintOf(ReadOnlySpan<byte> id)
    {
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        if (id.Length < 16)
        {
            id.CopyTo(bytes);
            bytes[15] = (byte)id.Length;
        }
        else
        {
            SHA256.HashData(id, bytes);
        }

        return BinaryPrimitives.ReadUInt128LittleEndian(bytes);
    }

    /// <summary>No match comes after this place now.</summary>
    private async Task<Key?> LastPlaceAsync(CancellationToken cancellation) =>
        await new MatchReader<T>(collection, reader, query.Reversed())
            .ReadAsync(null, 1, 0, hasRepeats: true, cancellation).ConfigureAwait(false) is var (_, page)
            ? page.Entries is [var first, ..] ? first.Place : page.Next
            : null;

    /// <exception cref="KvIndexException">This program computes other fields than those by which the value was found.
    /// </exception>
    private KvEntry<T> Checked(IndexPages pages, Match match)
    {
        var result = reader.EntryOf(match.Id, match.Found);
        for (var number = 0; number < query.Conditions.Length; number++)
        {
            var condition = query.Conditions[number];
            var own = collection.Find(condition.Index.Name)!;
            if (number == 0 ? !own.Has(result.Value, IndexPlace.FieldOf(match.Place.Span))
                : !own.Meets(result.Value, condition))
            {
                throw new IndexCheck<T>(collection, reader.Store)
                    .Disagreement(pages.Definition.Find(own.Name)!, match.Id);
            }
        }

        return result;
    }
}
