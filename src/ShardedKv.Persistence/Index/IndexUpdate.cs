using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Entities;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Gives offsets to the events of some outbox rows, and collects the pages for one transaction.</summary>
/// <param name="state">Is changed to the state after the update.</param>
internal sealed class IndexUpdate(IndexKeys keys, IndexState state)
{
    private const int PageBytesMax = 28 << 10;

    /// <summary>These leave room for one more outbox row (<see cref="OutboxLoad"/>).</summary>
    private const int PagesMax = Transaction.OperationsMax - OutboxLoad.IndexEntriesMax - 50;

    private const int BytesMax = 512 << 10;

    private readonly Dictionary<NumberedKeys, Page> _open = [];
    private readonly List<Page> _pages = [];
    private int _bytes;

    public bool IsFull => _pages.Count >= PagesMax || _bytes >= BytesMax;

    public void Add(int partition, OutboxItem item)
    {
        state.Positions[partition] = item.Revision;
        foreach (var announced in item.Row.Pointers)
        {
            if (announced.IsNewId)
            {
                Append(keys.Ids, new RowPointer { PersistenceId = announced.PersistenceId, LastOffset = ++state.Ids });
            }

            if (announced.Count == 0)
            {
                continue;
            }

            var pointer = new RowPointer
            {
                PersistenceId = announced.PersistenceId,
                LastSequenceNr = announced.LastSequenceNr,
                Count = announced.Count,
                Stamp = announced.Stamp,
                Bytes = announced.Bytes,
                LastOffset = state.LastOffset += announced.Count,
            };
            Append(keys.AllEvents, pointer);
            foreach (var tag in announced.Tags)
            {
                Append(keys.Tagged(tag), pointer);
            }
        }
    }

    /// <summary>The last one writes the state.</summary>
    public IEnumerable<KvRequest> Operations() => _pages
        .Select(page => new Put(page.List[page.Content.Pointers[^1].LastOffset], page.Content.ToByteArray()))
        .Append(new Put(keys.State, state.ToByteArray()));

    private void Append(NumberedKeys list, RowPointer pointer)
    {
        if (!_open.TryGetValue(list, out var page) || page.Bytes >= PageBytesMax)
        {
            _pages.Add(_open[list] = page = new Page(list));
            _bytes += list.Prefix.Span.Length;
        }

        var bytes = pointer.CalculateSize() + 3;
        page.Content.Pointers.Add(pointer);
        page.Bytes += bytes;
        _bytes += bytes;
    }

    private sealed class Page(NumberedKeys list)
    {
        public NumberedKeys List => list;

        public IndexPage Content { get; } = new();

        public int Bytes { get; set; }
    }
}
