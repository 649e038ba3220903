using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Collections;

/// <summary>The fields of one index that meet a condition. <see cref="ModelQuery.None"/> stands for no field.</summary>
internal sealed record ModelCondition(StoredIndex Index, string Letters, FieldCondition Asked);

/// <summary>A random query, and what it means in terms of LINQ. Each field is one letter.</summary>
/// <param name="Conditions">The first one gives the order.</param>
/// <param name="HasRepeats">A value matches at each of its fields.</param>
internal sealed record ModelQuery(ModelCondition[] Conditions, bool IsDescending, bool HasRepeats)
{
    public const string Letters = "pqrst";
    public const char None = '~';

    public static readonly StoredIndex Tags = new(7, "tags", "several text", IsComplete: true) { HasNulls = true };
    public static readonly StoredIndex Rank = new(255, "rank", "text", IsComplete: true) { HasNulls = true };

    public static Key FieldOf(char letter) =>
        Key.Of(letter == None ? FieldEncoding.NoField.ToArray() : FieldEncoding.Encode($"{letter}"));

    public static ModelQuery Any(SeededRandom random) => new(
        [.. Enumerable.Range(0, random.Pick([1, 1, 1, 2, 2, 3])).Select(_ => AnyCondition(random))],
        random.Chance(50), random.Chance(40));

    public IndexQuery In(StoredCollection definition)
    {
        var query = new FieldQuery([.. Conditions.Select(condition => condition.Asked)]);
        var asked = (IsDescending ? query.Descending() : query).In(definition, withNulls: true);
        return HasRepeats ? asked with { SkipsRepeats = false } : asked;
    }

    /// <returns>Null if one of the query's indexes does not cover the value.</returns>
    public List<Key>? PlacesOf(Key id, ModelValue value)
    {
        if (value.Fields is null || Conditions.Any(condition => !value.Fields.ContainsKey(condition.Index)))
        {
            return value.Fields is null ? [] : null;
        }

        var met = Conditions.Select(condition =>
            value.Fields[condition.Index].DefaultIfEmpty(None).Where(condition.Letters.Contains).ToList()).ToList();
        var ordered = IsDescending ? met[0].OrderDescending() : met[0].Order();
        return met.Exists(fields => fields is [])
            ? []
            : [.. ordered.Take(HasRepeats ? Letters.Length : 1)
                .Select(letter => IndexPlace.Of(FieldOf(letter).Span, id.Span))];
    }

    private static ModelCondition AnyCondition(SeededRandom random)
    {
        var index = random.Pick([Tags, Rank]);
        var (shape, first) = (IndexShape.Of(index), random.Next(Letters.Length));
        var range = Letters[first..(first + 1 + random.Next(Letters.Length - first))];
        var some = string.Concat(random.Shuffled([.. Letters]).Take(random.Next(4)));
        return random.Next(10) switch
        {
            0 => new(index, $"{None}", shape.IsNull()),
            1 or 2 => new(index, Letters + None, shape.Everything()),
            3 or 4 => new(index, Letters, shape.Between([], null)),
            5 => new(index, range[..1], shape.Is(Encoded(range[0]))),
            6 or 7 => new(index, some, shape.IsAnyOf(some.Select(Encoded))),
            _ => new(
                index, range, shape.Between(Encoded(range[0]).Bytes, FieldEncoding.Behind(Encoded(range[^1]).Bytes))),
        };

        static EncodedField Encoded(char letter) => new(FieldOf(letter).Span.ToArray(), HasNull: false);
    }
}
