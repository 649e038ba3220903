using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Index;

/// <summary>Holds the next rows of a partition's outbox, and asks for more when they are used up.</summary>
internal sealed class OutboxBuffer(IAsyncEnumerator<OutboxPage> feed, Action<IEnumerable<Key>> delete)
{
    private readonly Queue<OutboxItem> _items = [];
    private Task<bool>? _fetch;

    /// <summary>Every outbox row up to this revision is in the buffer, or has been taken from it.</summary>
    public long Through { get; private set; }

    public OutboxItem? First => _items.TryPeek(out var first) ? first : null;

    /// <summary>Completes when <see cref="Collect"/> has something to do.</summary>
    public Task Fetched => _items.Count > 0 ? Task.CompletedTask : _fetch ??= feed.MoveNextAsync().AsTask();

    public OutboxItem Take() => _items.Dequeue();

    /// <summary>Takes over the page that has arrived, if any.</summary>
    public void Collect()
    {
        if (_fetch is not { IsCompleted: true } fetched)
        {
            return;
        }

        _fetch = null;
        fetched.GetAwaiter().GetResult();
        Through = feed.Current.Through;
        delete(feed.Current.Leftovers);
        foreach (var item in feed.Current.Items)
        {
            _items.Enqueue(item);
        }
    }
}
