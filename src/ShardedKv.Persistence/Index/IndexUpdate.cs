using System.Buffers;
using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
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
        foreach (var pointer in OutboxRow.Parser.ParseFrom(item.Encoded.Span).Pointers)
        {
            if (pointer.IsNewId)
            {
                Append(keys.Ids, new RowPointer { PersistenceId = pointer.PersistenceId, LastOffset = ++state.Ids });
            }

            if (pointer.Count == 0)
            {
                continue;
            }

            string[] tags = [.. pointer.Tags];
            pointer.Tags.Clear();
            (pointer.IsNewId, pointer.LastOffset) = (false, state.LastOffset += pointer.Count);
            Append(keys.AllEvents, pointer);
            foreach (var tag in tags)
            {
                Append(keys.Tagged(tag), pointer);
            }
        }
    }

    /// <summary>The last one writes the state.</summary>
    public IEnumerable<KvRequest> Operations() => _pages
        .Select(page => new Put(page.List[page.LastOffset], page.Content.WrittenMemory))
        .Append(new Put(keys.State, state.ToByteArray()));

    private void Append(NumberedKeys list, RowPointer pointer)
    {
        if (!_open.TryGetValue(list, out var page) || page.Content.WrittenCount >= PageBytesMax)
        {
            _pages.Add(_open[list] = page = new Page(list));
            _bytes += list.Prefix.Span.Length;
        }

        var size = pointer.CalculateSize();
        var writer = new WireWriter(page.Content.GetSpan(WireWriter.SizeOfMessage(size)));
        writer.Message(IndexPage.PointersFieldNumber, size);
        pointer.WriteTo(writer.Take(size));
        page.Content.Advance(writer.Written);
        page.LastOffset = pointer.LastOffset;
        _bytes += writer.Written;
    }

    private sealed class Page(NumberedKeys list)
    {
        public NumberedKeys List => list;

        /// <summary>An <see cref="IndexPage"/>.</summary>
        public ArrayBufferWriter<byte> Content { get; } = new();

        public long LastOffset { get; set; }
    }
}
