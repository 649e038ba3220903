using System.Collections.Immutable;

namespace ShardedKv.Core.Collections;

/// <summary>The encoded fields, or the places, from one bound up to another, which is not included.</summary>
/// <param name="To">Null is the end of the index.</param>
internal readonly record struct FieldRange(byte[] From, byte[]? To)
{
    public bool EndsAfter(ReadOnlySpan<byte> bytes) => To is null || bytes.SequenceCompareTo(To) < 0;
}

/// <summary>A set of encoded fields, as ranges in ascending order that are not empty and do not overlap.</summary>
internal sealed class FieldRanges
{
    public static readonly FieldRanges Everything = Of([], null);

    private static readonly Comparer<byte[]> Order =
        Comparer<byte[]>.Create(static (one, other) => one.AsSpan().SequenceCompareTo(other));

    private FieldRanges(ImmutableArray<FieldRange> all) => All = all;

    public ImmutableArray<FieldRange> All { get; }

    /// <summary>The one range that has them all. It is empty if there are none.</summary>
    public FieldRange Hull => All.IsEmpty ? new([], []) : new(All[0].From, All[^1].To);

    public static FieldRanges Of(byte[] from, byte[]? to) =>
        new(new FieldRange(from, to) is var range && range.EndsAfter(from) ? [range] : []);

    public static FieldRanges Union(IEnumerable<FieldRange> ranges)
    {
        List<FieldRange> union = [];
        foreach (var range in ranges.Where(one => one.EndsAfter(one.From)).OrderBy(one => one.From, Order))
        {
            if (union is [.., var last] && last.EndsAfter(range.From))
            {
                union[^1] = last.To is null || !range.EndsAfter(last.To) ? last : last with { To = range.To };
            }
            else
            {
                union.Add(range);
            }
        }

        return new([.. union]);
    }

    public FieldRanges Intersect(FieldRanges other)
    {
        var both = ImmutableArray.CreateBuilder<FieldRange>();
        for (int mine = 0, theirs = 0; mine < All.Length && theirs < other.All.Length;)
        {
            var (one, another) = (All[mine], other.All[theirs]);
            var endsFirst = one.To is { } end && another.EndsAfter(end);
            var range = new FieldRange(
                Order.Compare(one.From, another.From) >= 0 ? one.From : another.From, endsFirst ? one.To : another.To);
            if (range.EndsAfter(range.From))
            {
                both.Add(range);
            }

            (mine, theirs) = endsFirst ? (mine + 1, theirs) : (mine, theirs + 1);
        }

        return new(both.DrainToImmutable());
    }

    public bool Contains(ReadOnlySpan<byte> fieldOrPlace)
    {
        var (low, high) = (0, All.Length);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = All[middle].EndsAfter(fieldOrPlace) ? (low, middle) : (middle + 1, high);
        }

        return low < All.Length && fieldOrPlace.SequenceCompareTo(All[low].From) >= 0;
    }
}
