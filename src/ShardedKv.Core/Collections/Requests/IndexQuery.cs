using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Collections;

/// <summary>Some fields among the entries with one number.</summary>
internal sealed record IndexPart(int Index, FieldRanges Fields);

/// <summary>A value meets it if one of its entries is in one of the parts.</summary>
/// <param name="Parts">One, or two if the fields that have a null are wanted too.</param>
internal sealed record IndexCondition(ImmutableArray<IndexPart> Parts)
{
    /// <summary>The places of a value's entries that meet the condition.</summary>
    public List<Key> PlacesOf(IReadOnlyList<Key> entries, ReadOnlySpan<byte> id)
    {
        List<Key> places = [];
        foreach (var part in Parts)
        {
            for (var number = 0; number < entries.Count; number++)
            {
                if (StoredValue.NumberOf(entries[number]) == part.Index
                    && IndexPlace.Of(entries[number].Span[sizeof(int)..], id) is var place
                    && part.Fields.Contains(place.Span))
                {
                    places.Add(place);
                }
            }
        }

        return places;
    }
}

/// <summary>A query as replicas get it. They need no program for it, because a value names its own entries.</summary>
/// <param name="Order">The matches are this condition's entries, in the order of their places.</param>
/// <param name="Others">An entry matches only if its value meets all of these.</param>
internal sealed record IndexQuery(IndexCondition Order, ImmutableArray<IndexCondition> Others)
{
    public const int ConditionsMax = 32;

    /// <summary>The most ranges of fields in one condition.</summary>
    public const int RangesMax = 10_000;

    public bool IsDescending { get; init; }

    /// <summary>A value can have several entries in the order, and only the first of them matches.</summary>
    public bool SkipsRepeats { get; init; }

    /// <summary>Whether it is one range of one index, all of whose entries match.</summary>
    public bool IsPlain => this is { Others: [], Order.Parts: [{ Fields.All.Length: <= 1 }], SkipsRepeats: false };

    public IEnumerable<IndexPart> Parts => Others.Prepend(Order).SelectMany(static condition => condition.Parts);

    public static IndexQuery Of(int index, byte[] from, byte[]? to) =>
        new(new([new(index, FieldRanges.Of(from, to))]), []);

    /// <summary>The places at which a value matches, in the query's order.</summary>
    public List<Key> PlacesOf(IReadOnlyList<Key> entries, ReadOnlySpan<byte> id)
    {
        foreach (var other in Others)
        {
            if (other.PlacesOf(entries, id) is [])
            {
                return [];
            }
        }

        var places = Order.PlacesOf(entries, id);
        places.Sort(
            IsDescending ? static (one, other) => other.CompareTo(one) : static (one, other) => one.CompareTo(other));
        return SkipsRepeats && places.Count > 1 ? places[..1] : places;
    }

    /// <summary>Whether a place comes after another in the query's order.</summary>
    public bool IsAfter(Key place, Key other) => IsDescending ? place < other : place > other;

    /// <summary>Whether a place is in the page that begins after one place, and ends with another.</summary>
    /// <param name="after">Null is the beginning.</param>
    /// <param name="last">Null is the end.</param>
    public bool IsBetween(Key place, Key? after, Key? last) =>
        (after is not { } start || IsAfter(place, start)) && !(last is { } end && IsAfter(place, end));
}
