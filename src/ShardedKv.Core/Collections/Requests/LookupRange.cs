using System.Buffers.Binary;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Converts a <see cref="Lookup"/> of one range to and from the <see cref="Scan"/> that stands for it below
/// <see cref="FeatureLevels.Lookups"/>, where nodes and clients know no other form.</summary>
/// <remarks>The scan's keys are not stored. Each consists of the collection's name, the revision of its definition, the
/// index's number and an <see cref="IndexPlace"/>. The reply begins with the uncovered values, under keys in the index
/// of <see cref="Coverage"/>.</remarks>
internal static class LookupRange
{
    public static bool IsOne(KeyRange range) =>
        range.From is { } from && CollectionKeys.IsLookup(from.Span, out _, out _);

    /// <summary>Whether the key of a value's local entry is short enough to stand in a scan.</summary>
    public static bool CanName(ReadOnlySpan<byte> valueKey, Key entry) =>
        valueKey.Length + sizeof(long) + entry.Span.Length + IndexPlace.ExtraBytes < Key.BytesMax;

    /// <returns>Null if this is no lookup, or a malformed one.</returns>
    public static Lookup? LookupOf(Scan scan)
    {
        if (scan is not { Range: { From: { } from, To: { } to }, View: ScanView.Keys }
            || !CollectionKeys.IsLookup(from.Span, out var name, out var rest)
            || rest.Length < sizeof(long) + sizeof(int))
        {
            return null;
        }

        var index = from.Span[..^(rest.Length - sizeof(long) - sizeof(int))];
        if (!to.Span.StartsWith(index[..^sizeof(int)]) || to.Span.SequenceCompareTo(KeyRange.EndOf(index)) > 0
            || scan.After?.Span.StartsWith(index) == false)
        {
            return null;
        }

        var end = to.Span.StartsWith(index) ? to.Span[index.Length..].ToArray() : to > from ? null : [];
        var query = IndexQuery.Of(
            BinaryPrimitives.ReadInt32BigEndian(rest[sizeof(long)..]), from.Span[index.Length..].ToArray(), end);
        return new(
            new(Key.Of(name.ToArray())), new(BinaryPrimitives.ReadInt64BigEndian(rest)),
            query with { IsDescending = scan.Descending })
        {
            After = scan.After is { } after && Key.TryOf(after.Memory[index.Length..], out var place) ? place : null,
            Limit = scan.Limit,
            Content = scan.Content,
            Tier = scan.Tier,
        };
    }

    /// <summary>The scan lists all entries between the order's first and last field, whether they match or not.
    /// </summary>
    public static Scan ScanOf(Lookup lookup)
    {
        var (start, (from, to)) = (StartOf(lookup, IndexOf(lookup)), lookup.Query.Order.Parts[0].Fields.Hull);
        return new(new KeyRange(KeyOf(start, from), to is null ? Key.Of(KeyRange.EndOf(start)) : KeyOf(start, to)))
        {
            After = lookup.After is { } after ? KeyOf(start, after.Span) : null,
            Limit = lookup.Limit,
            Content = lookup.Content,
            Descending = lookup.Query.IsDescending,
            Tier = lookup.Tier,
        };
    }

    /// <summary>Converts the reply to a lookup into that to its scan. Failures stay as they are.</summary>
    public static KvReply ToScanned(Lookup lookup, KvReply reply)
    {
        if (reply is not LookedUp page)
        {
            return reply;
        }

        if (lookup.Content != ScanContent.Values && !page.Uncovered.IsEmpty)
        {
            return new Rejected(RejectReason.CollectionChanged, "the index does not cover all values yet");
        }

        // A scanned row must have a revision, although a listing of places reads none.
        var (start, uncovered) = (StartOf(lookup, IndexOf(lookup)), StartOf(lookup, Coverage.Index));
        return new Scanned(
            [
                .. page.Uncovered.Select(
                    row => row with { Key = KeyOf(uncovered, IndexPlace.Of([0], row.Key.Span).Span) }),
                .. page.Rows.Select(row => new ScannedRow(
                    KeyOf(start, row.Key.Span), new(Math.Max(1, row.Revision.Value)), row.Value)),
            ],
            page.Skipped + page.Uncovered.Length + page.Rows.Length,
            page.Next is { } next ? KeyOf(start, next.Span) : null)
        {
            Seen = page.Seen,
            Mark = page.Mark,
        };
    }

    /// <summary>The reverse of <see cref="ToScanned"/>.</summary>
    public static KvReply ToLookedUp(Lookup lookup, KvReply reply)
    {
        if (reply is not Scanned page)
        {
            return reply;
        }

        var start = StartOf(lookup, IndexOf(lookup));
        var rows = page.Rows.ToLookup(row => row.Key.Span.StartsWith(start));
        return new LookedUp(
            [.. rows[true].Select(row => row with { Key = PlaceOf(row.Key) })],
            lookup.Content == ScanContent.Count ? page.Count : 0,
            page.Next is { } next ? PlaceOf(next) : null)
        {
            Uncovered = [.. rows[false].Select(row => row with { Key = Key.Of(IndexPlace.IdOf(row.Key.Span)) })],
            Seen = page.Seen,
            Mark = page.Mark,
            IsOfScan = true,
        };

        Key PlaceOf(Key key) => Key.Of(key.Memory[start.Length..]);
    }

    private static int IndexOf(Lookup lookup) => lookup.Query.Order.Parts[0].Index;

    private static Key KeyOf(byte[] start, ReadOnlySpan<byte> place) => Key.Of((byte[])[.. start, .. place]);

    private static byte[] StartOf(Lookup lookup, int index)
    {
        Span<byte> revision = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(revision, lookup.Definition.Value);
        return [.. lookup.Keys.Lookup(revision).Span, .. IndexPlace.StartOfIndex(index)];
    }
}
