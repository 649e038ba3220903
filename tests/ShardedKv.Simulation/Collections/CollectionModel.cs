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
/// <param name="Fields">Null if the index does not cover the value. A deleted value has no fields.</param>
internal sealed record ModelValue(ModelWrite Write, Key[]? Fields);

/// <summary>Knows what each ID may hold during a lookup, from the times at which writes were sent and became known.
/// </summary>
internal sealed class CollectionModel(IReadOnlyList<Key> ids)
{
    private readonly Dictionary<Key, List<ModelValue>> _values =
        ids.ToDictionary(
            id => id, _ => new List<ModelValue> { new(new(0, TimeSpan.MinValue) { KnownAt = TimeSpan.Zero }, []) });

    public void Sent(Key id, ModelValue value) => _values[id].Add(value);

    /// <summary>Judges a page, and learns from it which writes have taken effect.</summary>
    /// <param name="began">When the lookup was sent.</param>
    public void Listed(LookupRange lookup, Scan scan, Scanned page, TimeSpan began, TimeSpan now)
    {
        Key[] entries = [.. page.Rows.Select(row => row.Key).Where(lookup.IsEntry)];
        Must(entries.SequenceEqual(scan.Descending ? entries.OrderDescending() : entries.Order()), "is out of order");
        Must(entries.Length <= scan.Limit, "has too many entries");
        var shown = page.Rows.ToLookup(row => Key.Of(IndexPlace.IdOf(row.Key.Span)));
        foreach (var id in ids)
        {
            var possible = PossibleFor(id, began, scan);
            if (!shown[id].Any())
            {
                Must(possible.Exists(value => PlacesOf(id, value) is []), $"lacks '{id}'");
                continue;
            }

            var payload = StoredValue.PayloadOf(shown[id].First().Value);
            var number = int.Parse(payload.Span, CultureInfo.InvariantCulture);
            var found = possible.Find(value => value.Write.Number == number);
            Must(found is not null, $"has '{id}' of write {number}, which it cannot have now");
            Must(
                PlacesOf(id, found!) is { } places
                    ? places.Order().SequenceEqual(shown[id].Select(row => row.Key).Order())
                    : shown[id].ToList() is [var only] && !lookup.IsEntry(only.Key),
                $"has other entries of '{id}' than write {number} gave it");
            found!.Write.KnownAt ??= now;
        }

        List<Key>? PlacesOf(Key id, ModelValue value) => PlacesIn(lookup, scan, page.Next, id, value);
    }

    public void Counted(LookupRange lookup, Scan scan, long count, TimeSpan began)
    {
        var counts = ids.Select(id => PossibleFor(id, began, scan)
            .Select(value => PlacesIn(lookup, scan, null, id, value)?.Count).OfType<int>().ToList()).ToList();
        Must(counts.TrueForAll(some => some.Count > 0), "has counted although the index lacks a value");
        Must(
            count >= counts.Sum(some => some.Min()) && count <= counts.Sum(some => some.Max()), $"has counted {count}");
    }

    public bool MayBeUncovered(Scan scan, TimeSpan began) =>
        ids.Any(id => PossibleFor(id, began, scan).Exists(value => value.Fields is null));

    private static List<Key>? PlacesIn(LookupRange lookup, Scan scan, Key? next, Key id, ModelValue value) =>
        value.Fields?.Select(field => lookup.KeyOf(IndexPlace.Of(field.Span, id.Span).Span))
            .Where(key => scan.Range.Contains(key)
                && !(scan.Descending ? key >= scan.After || key < next : key <= scan.After || key > next))
            .ToList();

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Collection, $"a lookup {sentence}");
        }
    }

    /// <summary>A value is ruled out by a write that was sent after it was known, and was itself known before the read
    /// began. An eventual read can see any value that was ever written.</summary>
    private List<ModelValue> PossibleFor(Key id, TimeSpan began, Scan scan)
    {
        var all = _values[id];
        var replacedBy = scan.Tier is ReadTier.EventualTier ? null
            : all.Where(value => value.Write.KnownAt < began).Max(value => (TimeSpan?)value.Write.SentAt);
        return all.FindAll(value => !value.Write.HasFailed && !(value.Write.KnownAt < replacedBy));
    }
}
