using System.Runtime.InteropServices;

namespace ShardedKv.Actors.Peers;

/// <summary>Items by whom they are for, each one's in their order, so that each gets one message.</summary>
/// <remarks>It is on the way of every request, mostly with one receiver, for which it makes one list where GroupBy makes many objects.</remarks>
internal struct Bundles<TKey, TItem>
    where TKey : notnull
{
    private (TKey Key, List<TItem> Items)? _first;
    private Dictionary<TKey, List<TItem>>? _others;

    public void Add(TKey key, TItem item)
    {
        _first ??= (key, []);
        var items = _first.Value.Items;
        if (!EqualityComparer<TKey>.Default.Equals(_first.Value.Key, key))
        {
            items = CollectionsMarshal.GetValueRefOrAddDefault(_others ??= [], key, out _) ??= [];
        }

        items.Add(item);
    }

    /// <param name="with">Is given to <paramref name="take"/>, which then needs no closure.</param>
    public readonly void ForEach<TWith>(TWith with, Action<TWith, TKey, List<TItem>> take)
    {
        if (_first is var (key, items))
        {
            take(with, key, items);
        }

        if (_others is not null)
        {
            foreach (var other in _others)
            {
                take(with, other.Key, other.Value);
            }
        }
    }
}
