using System.Runtime.InteropServices;

namespace ShardedKv.Actors.Peers;

/// <summary>Groups items by receiver and keeps their order, so that each receiver gets a single message.</summary>
/// <remarks>
/// Every request passes through it, and there is usually only one receiver. In that case it allocates one list, whereas
/// GroupBy allocates many objects.
/// </remarks>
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

    /// <param name="with">State that is passed to <paramref name="take"/>, so that the callback needs no
    /// closure.</param>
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
