using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Store;

public sealed class OverlayStoreTests
{
    [Fact]
    public void It_reads_like_a_store_that_has_all_the_writes_and_leaves_the_one_below_as_it_was()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            using MemoryStore below = new(), whole = new();
            var batches = Enumerable.Range(1, 12).Select(index => BatchOf(index, random)).ToList();
            batches[..6].ForEach(below.Write);
            batches.ForEach(whole.Write);
            using IStoreSnapshot before = below.Snapshot(), expected = whole.Snapshot();
            using var overlay = new OverlayStore(before);

            batches[6..].ForEach(overlay.Write);

            byte[] first = [(byte)random.Next(8)], end = [(byte)random.Next(8, 17)];
            Assert.Equal(Rows(expected, first, end), Rows(overlay, first, end));
            Assert.All(Enumerable.Range(0, 16), key => Assert.Equal(Value(expected, key), Value(overlay, key)));
            Assert.Equal((whole.Applied, before.Applied), (overlay.Applied, below.Applied));
        }
    }

    private static StoreBatch BatchOf(int index, Random random)
    {
        var (batch, key) = (new StoreBatch(new LogPosition(new(index), new(1))), (byte)random.Next(14));
        if (random.Next(5) == 0)
        {
            batch.DeleteRange([key], [(byte)(key + 3)]);
            return batch;
        }

        batch.Delete([(byte)random.Next(16)]);
        batch.Put([key], new[] { (byte)index });
        batch.Put([(byte)(key + 2)], new[] { (byte)index });
        return batch;
    }

    private static List<(byte, byte)> Rows(IStoreSnapshot store, byte[] first, byte[] end) =>
        [.. store.Scan(first, end).Select(row => (row.Key.Span[0], row.Value.Span[0]))];

    private static int Value(IStoreSnapshot store, int key) =>
        store.TryGet([(byte)key], out var value) ? value.Span[0] : -1;
}
