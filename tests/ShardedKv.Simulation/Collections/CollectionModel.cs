using System.Globalization;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Checks;

namespace ShardedKv.Simulation.Collections;

/// <summary>One put, delete or transaction.</summary>
internal sealed class ModelWrite(int number, TimeSpan sentAt)
{
    public int Number => number;

    public TimeSpan SentAt => sentAt;

    /// <summary>The first time at which a client knew that it had taken effect, in all of its shards.</summary>
    public TimeSpan? KnownAt { get; set; }

    public bool HasFailed { get; set; }
}

/// <summary>What a write makes of one ID.</summary>
/// <param name="Fields">Its letters in each index that covers it. Null if it is deleted.</param>
internal sealed record ModelValue(ModelWrite Write, Dictionary<StoredIndex, string>? Fields);

/// <summary>Knows what each ID may hold during a lookup, from the times at which writes were sent and became known.
/// </summary>
internal sealed class CollectionModel(IReadOnlyList<Key> ids)
{
    private readonly Dictionary<Key, List<ModelValue>> _values =
        ids.ToDictionary(
            id => id, _ => new List<ModelValue> { new(new(0, TimeSpan.MinValue) { KnownAt = TimeSpan.Zero }, null) });

    public void Sent(Key id, ModelValue value) => _values[id].Add(value);

    /// <summary>Judges a page or a count, and learns from it which writes have taken effect.</summary>
    /// <param name="began">When the lookup was sent.</param>
    /// <returns>The values that the page has shown, with their revisions.</returns>
    public List<(Key Id, ModelValue Value, Revision Revision)> Judge(
        ModelQuery query, Lookup lookup, LookedUp page, TimeSpan began, TimeSpan now)
    {
        Key[] entries = [.. page.Rows.Select(row => row.Key)];
        var offset = lookup.Content == ScanContent.Count ? long.MaxValue : lookup.Offset;
        Must(entries.SequenceEqual(query.IsDescending ? entries.OrderDescending() : entries.Order()),
            "is out of order");
        Must(entries.Length <= lookup.Limit, "has too many entries");
        Must(entries is [] ? page.Skipped <= offset
            : page.Skipped == offset, $"has skipped {page.Skipped} of {offset}");
        var (listed, uncovered) =
            (page.Rows.ToLookup(row => Key.Of(IndexPlace.IdOf(row.Key.Span))), page.Uncovered.ToLookup(row => row.Key));
        var (fewest, most, shown) = (0, 0, new List<(Key, ModelValue, Revision)>());
        foreach (var id in ids)
        {
            var rows = listed[id].Concat(uncovered[id]).ToList();
            var possible = PossibleFor(id, began, lookup.Tier);
            if (rows is [var row, ..])
            {
                var number = int.Parse(StoredValue.PayloadOf(row.Value).Span, CultureInfo.InvariantCulture);
                possible.RemoveAll(value => value.Write.Number != number);
                Must(possible is not [], $"has '{id}' of write {number}, which it cannot have now");
                Must(StoredValue.Decode(row.Value)!.Replaces == 0,
                    $"has '{id}' with the revision that it has replaced");
                possible[0].Write.KnownAt ??= now;
                shown.Add((id, possible[0], row.Revision));
            }

            var skipped = (from value in possible
                           let places = query.PlacesOf(id, value)?.FindAll(IsInPage)
                           where places is null
                               ? uncovered[id].Count() == 1 && rows.Count == 1
                               : !uncovered[id].Any()
                                   && places.Where(IsListed).SequenceEqual(rows.Select(row => row.Key))
                           select places?.Count(place => !IsListed(place)) ?? 0).ToList();
            Must(skipped is not [], rows is [] ? $"lacks '{id}'"
                : $"has other entries of '{id}' than its write gave it");
            (fewest, most) = (fewest + skipped.Min(), most + skipped.Max());
        }

        Must(page.Skipped >= fewest && page.Skipped <= most, $"has counted {page.Skipped}, and not {fewest} to {most}");
        return shown;

        bool IsInPage(Key place) =>
            !(query.IsDescending ? place >= lookup.After || place < page.Next
                : place <= lookup.After || place > page.Next);

        bool IsListed(Key place) =>
            offset == 0 || (entries is [var first, ..] && (query.IsDescending ? place <= first : place >= first));
    }

    public bool MayBeUncovered(ModelQuery query, ReadTier tier, TimeSpan began) =>
        ids.Any(id => PossibleFor(id, began, tier).Exists(value => query.PlacesOf(id, value) is null));

    public bool MayHave(Key id, ModelValue value, TimeSpan since) =>
        PossibleFor(id, since, ReadTier.Linearizable).Contains(value);

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Collection, $"a lookup {sentence}");
        }
    }

    /// <summary>A value is ruled out by a write that was sent after it was known, and was itself known before the read
    /// began. An eventual read can see any value that was ever written.</summary>
    private List<ModelValue> PossibleFor(Key id, TimeSpan began, ReadTier tier)
    {
        var all = _values[id];
        var replacedBy = tier is ReadTier.EventualTier ? null
            : all.Where(value => value.Write.KnownAt < began).Max(value => (TimeSpan?)value.Write.SentAt);
        return all.FindAll(value => !value.Write.HasFailed && !(value.Write.KnownAt < replacedBy));
    }
}
