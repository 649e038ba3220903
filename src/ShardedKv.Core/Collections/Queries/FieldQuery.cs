using System.Collections.Immutable;

namespace ShardedKv.Core.Collections;

/// <summary>A query as programs and tools put it together, whatever the type of the values.</summary>
/// <param name="Conditions">The first one gives the order.</param>
internal sealed record FieldQuery(ImmutableArray<FieldCondition> Conditions)
{
    public bool IsDescending { get; private init; }

    /// <summary>The order was asked for, so it stays when the query is the second of two.</summary>
    public bool IsOrdered { get; private init; }

    public FieldCondition Order => Conditions[0];

    public FieldQuery Descending() => this with { IsDescending = true, IsOrdered = true };

    /// <summary>The same order from its other end.</summary>
    public FieldQuery Reversed() => this with { IsDescending = !IsDescending };

    /// <exception cref="ArgumentException">The two have different orders, or are too large together.</exception>
    public FieldQuery And(FieldQuery other)
    {
        if (IsOrdered && other.IsOrdered && Order.Index.Name != other.Order.Index.Name)
        {
            throw new ArgumentException(
                $"A query is sorted by one index, but these are sorted by '{Order.Index.Name}' and "
                + $"'{other.Order.Index.Name}'. To sort by two fields, add an index on a tuple of both.",
                nameof(other));
        }

        var (first, second) = other.IsOrdered && !IsOrdered ? (other, this) : (this, other);
        return new FieldQuery(second.Conditions.Aggregate(first.Conditions, Add))
        {
            IsDescending = IsDescending || other.IsDescending,
            IsOrdered = first.IsOrdered,
        };
    }

    public FieldQuery OrderBy(IndexShape index, bool descending)
    {
        // An order that was asked for before gives way, and so does the condition that was there only for it.
        var kept = Conditions.RemoveAll(one => one.IsAlwaysMet);
        var order = kept.FirstOrDefault(one => one.Index.Name == index.Name) ?? index.Everything();
        return new(kept.Remove(order).Insert(0, order)) { IsDescending = descending, IsOrdered = true };
    }

    /// <summary>The same values in the order in which they are probably counted fastest.</summary>
    public FieldQuery ToCount() => Conditions.Where(one => !one.IsAlwaysMet).ToList() is [_, ..] left
        ? new([.. left.OrderByDescending(one => one.HasOneField).ThenByDescending(one => one.NamesFields)])
        : new([Conditions.FirstOrDefault(one => !one.Index.HasSeveral) ?? Order]);

    /// <summary>The definition must have all of the query's indexes.</summary>
    /// <inheritdoc cref="FieldCondition.In"/>
    public IndexQuery In(StoredCollection definition, bool withNulls)
    {
        var others = Conditions.Length == 1 ? [] : ImmutableArray.CreateRange(Conditions, 1, Conditions.Length - 1, Of);
        return new(Of(Order), others) { IsDescending = IsDescending, SkipsRepeats = Order.HasRepeats };

        IndexCondition Of(FieldCondition condition) => condition.In(definition.Find(condition.Index.Name)!, withNulls);
    }

    /// <exception cref="ArgumentException">The query is too large for a request.</exception>
    public FieldQuery Checked()
    {
        var bytes = 0L;
        foreach (var condition in Conditions)
        {
            foreach (var (from, to) in condition.Fields.All)
            {
                bytes += from.Length + (to?.Length ?? 0);
            }
        }

        // A condition's ranges are sent twice if it also reads nulls.
        return Conditions.Length <= IndexQuery.ConditionsMax && 2 * bytes <= Lookup.BoundBytesMax ? this
            : throw new ArgumentException(
                $"A query can have {IndexQuery.ConditionsMax} conditions, and its fields {Lookup.BoundBytesMax / 4} "
                + $"bytes together. This one has {Conditions.Length}, and {bytes / 2} bytes.");
    }

    private static ImmutableArray<FieldCondition> Add(ImmutableArray<FieldCondition> conditions, FieldCondition added)
    {
        for (var place = 0; place < conditions.Length; place++)
        {
            if (conditions[place].Join(added) is { } joined)
            {
                return conditions.SetItem(place, joined);
            }
        }

        return conditions.Add(added);
    }
}
