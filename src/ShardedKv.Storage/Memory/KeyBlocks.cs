using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardedKv.Engine.Store;

namespace ShardedKv.Storage.Memory;

/// <summary>The ranges of one store whose keys are cached. They do not overlap. Thread-safe.</summary>
/// <remarks>A seek in RocksDB takes 10 to 50 µs, depending on its unmerged files, and each further key 0.3 µs. In a
/// block, they take about a thirtieth of that.</remarks>
internal sealed class KeyBlocks(KeyCache cache)
{
    /// <summary>The number of keys that are read for a new block, on either side of the wanted one.</summary>
    public const int KeysPerSide = 64;

    /// <summary>A block that flushes have made larger is dropped, and read again in parts.</summary>
    private const int KeysMax = 16 * KeysPerSide;

    private readonly Lock gate = new();
    private readonly List<Listed> blocks = [];

    public KeyCache Cache => cache;

    /// <summary>Finds the block that has a key, or that has the keys just below it.</summary>
    /// <param name="gap">Is narrowed to the range around the key in which nothing is cached, if there is one.</param>
    /// <returns>Null if there is none. It may be too new for the reader's view.</returns>
    public SortedKeys? Find(ReadOnlySpan<byte> key, bool isBelow, ref StoreRange gap)
    {
        lock (gate)
        {
            var place = CountBefore(key, isBelow);
            var (before, after) =
                (place > 0 ? blocks[place - 1].Block : null, place < blocks.Count ? blocks[place].Block : null);
            if (before is not null && key.SequenceCompareTo(before.Keys.Range.End) < (isBelow ? 1 : 0))
            {
                (before.WasUsed, before.WasUsedSinceFlush) = (true, true);
                return before.Keys;
            }

            gap = new(
                before is not null && gap.Contains(before.Keys.Range.End) ? before.Keys.Range.End : gap.First,
                after is not null && gap.Contains(after.Keys.Range.First) ? after.Keys.Range.First : gap.End);
            return null;
        }
    }

    /// <summary>Does nothing if the view is outdated, or another reader has cached a part of the range.</summary>
    public void Add(CachedView view, SortedKeys keys)
    {
        var block = new Block(this, keys);
        lock (gate)
        {
            var place = CountBefore(keys.Range.End, isBelow: true);
            if (view.IsOutdated || (place > 0 && blocks[place - 1].Block.Keys.Range.Overlaps(keys.Range)))
            {
                return;
            }

            blocks.Insert(place, new(block));
            cache.Add(block);
        }

        cache.Trim();
    }

    /// <summary>Applies a flushed table to the blocks. Of those that it changes, only the ones in use are worth it.
    /// </summary>
    /// <remarks>The view before the flush must be outdated already.</remarks>
    public void Apply(Memtable table, long since)
    {
        var deleted = KeyRanges.None.With(table.DeletedRangesAt(long.MaxValue));
        foreach (var block in Copy())
        {
            var range = block.Keys.Range;
            if (table.Runs.Overlap(range) || deleted.AtOrAfter(range.First)?.Overlaps(range) == true)
            {
                Replace(block, null);
            }
            else if (table.Seek(range.First) is { } change && range.Contains(change.Key))
            {
                var changed = block.WasUsedSinceFlush ? block.Keys.With(change, since) : null;
                Replace(block, changed?.Count <= KeysMax ? changed : null);
            }

            block.WasUsedSinceFlush = false;
        }

        cache.Trim();
    }

    public void Clear() => Array.ForEach(Copy(), block => Replace(block, null));

    /// <param name="keys">Null removes the block.</param>
    public void Replace(Block block, SortedKeys? keys)
    {
        lock (gate)
        {
            var place = CountBefore(block.Keys.Range.First, isBelow: false) - 1;
            if (place < 0 || blocks[place].Block != block)
            {
                return;
            }

            cache.Remove(block);
            if (keys is null)
            {
                blocks.RemoveAt(place);
                return;
            }

            block.Keys = keys;
            cache.Add(block);
        }
    }

    private Block[] Copy()
    {
        lock (gate)
        {
            return [.. blocks.Select(static listed => listed.Block)];
        }
    }

    /// <summary>Counts the blocks that begin below the key, and unless <paramref name="isBelow"/>, at it.</summary>
    private int CountBefore(ReadOnlySpan<byte> key, bool isBelow)
    {
        var (low, high) = (0, blocks.Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = CollectionsMarshal.AsSpan(blocks)[middle].CompareTo(key) < (isBelow ? 0 : 1)
                ? (middle + 1, high)
                : (low, middle);
        }

        return low;
    }

    /// <summary>A block with the start of its first key, so that a step of a search waits for memory only once.
    /// </summary>
    private struct Listed
    {
        private const int HeadBytes = 55;

        private readonly byte length;
        private Head head;

        public Listed(Block block)
        {
            (Block, length) = (block, (byte)Math.Min(block.Keys.Range.First.Length, HeadBytes));
            block.Keys.Range.First.AsSpan(0, length).CopyTo(head);
        }

        public Block Block { get; }

        public readonly int CompareTo(ReadOnlySpan<byte> key) => length == HeadBytes && key.StartsWith(head)
            ? Block.Keys.Range.First.AsSpan().SequenceCompareTo(key)
            : head[..length].SequenceCompareTo(key);

        [InlineArray(HeadBytes)]
        private struct Head
        {
            private byte first;
        }
    }

    internal sealed class Block(KeyBlocks store, SortedKeys keys)
    {
        public KeyBlocks Store => store;

        public SortedKeys Keys { get; set; } = keys;

        public LinkedListNode<Block>? Node { get; set; }

        /// <summary>Since the cache last looked for a block to drop.</summary>
        public bool WasUsed { get; set; }

        public bool WasUsedSinceFlush { get; set; } = true;
    }
}
