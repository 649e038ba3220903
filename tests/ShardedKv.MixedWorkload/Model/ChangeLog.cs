using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Judging;

namespace ShardedKv.MixedWorkload.Model;

/// <summary>All changes that any watch reported, for each key in the order of their revisions.</summary>
internal sealed class ChangeLog
{
    private readonly Dictionary<Key, int> _places;
    private readonly SortedList<long, Change>[] _changes;

    /// <exception cref="ViolationException">Two watches disagree, or one reports a key that nobody used.</exception>
    public ChangeLog(IReadOnlyList<Key> keys, IEnumerable<Exchange> history)
    {
        Keys = keys;
        _places = keys.Index().ToDictionary(pair => pair.Item, pair => pair.Index);
        _changes = [.. keys.Select(_ => new SortedList<long, Change>())];
        foreach (var exchange in history)
        {
            foreach (var change in (exchange.Reply as Watched)?.Changes ?? [])
            {
                Add(change, exchange);
            }
        }
    }

    public IReadOnlyList<Key> Keys { get; }

    public int PlaceOf(Key key) => _places[key];

    public IList<Change> Of(Key key) => _changes[_places[key]].Values;

    /// <summary>The change of a key that follows so many others; null: none was reported.</summary>
    public Change? Find(int place, int earlier) =>
        earlier < _changes[place].Count ? _changes[place].GetValueAtIndex(earlier) : null;

    private void Add(KeyChange reported, Exchange exchange)
    {
        ViolationException.Unless(
            _places.TryGetValue(reported.Key, out var place), "A watch reports a key that nobody wrote.", exchange);
        var value = reported.Value is { } bytes ? Values.Text(bytes) : null;
        var change = new Change(reported.Kind, reported.Revision.Value, value);
        _changes[place].TryAdd(change.Revision, change);
        ViolationException.Unless(
            _changes[place][change.Revision] == change, "Two watches disagree about a change.", exchange);
    }
}

/// <param name="Value">Null: the key is gone.</param>
internal sealed record Change(ChangeKind Kind, long Revision, string? Value);
