using System.Runtime.InteropServices;
using System.Text;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Tests.Stores;

public sealed class MemtableTests
{
    private readonly Memtable table = new(LogPosition.Zero);

    [Fact]
    public void Keys_and_values_of_every_length_come_back_whole_and_in_order()
    {
        var random = new Random(1);
        var written = new SortedDictionary<byte[], byte[]>(StoreKeyComparer.Instance);
        foreach (var length in Enumerable.Range(0, 2_100).Concat([65_000, 65_536, 70_000, 1, 2]))
        {
            var (key, value) = (new byte[length + 4], new byte[length]);
            random.NextBytes(key);
            random.NextBytes(value);
            Put(key, written[key] = value);
        }

        var next = table.Seek([]);
        foreach (var (key, value) in written)
        {
            Assert.True(next!.Value.Key.SequenceEqual(key) && next.Value.Newest.Value.SequenceEqual(value));
            Assert.True(Read(key).Span.SequenceEqual(value));
            next = next.Value.Next();
        }

        Assert.Null(next);
        Assert.InRange(table.Bytes / (double)written.Sum(row => row.Key.Length + row.Value.Length), 1, 1.1);
    }

    [Theory]
    [InlineData(100), InlineData(10_000)]
    public void A_value_that_a_reader_keeps_holds_on_to_no_more_than_itself(int length)
    {
        Put([1], new byte[100_000].AsMemory(7, length));

        Assert.True(MemoryMarshal.TryGetArray(Read([1]), out var held));
        Assert.Equal(length, held.Array!.Length);
    }

    [Fact]
    public void Rising_keys_of_many_series_are_found_on_every_level_among_other_keys()
    {
        var (random, written) = (new Random(2), new SortedSet<byte[]>(StoreKeyComparer.Instance));
        for (var number = 0; number < 20_000; number++)
        {
            // One number in ten falls back among the earlier ones of its series.
            var key = Encoding.UTF8.GetBytes($"series-{random.Next(30):00}/{(number % 10 == 0 ? random.Next(number) : number):00000000}");
            Put(key, default);
            written.Add(key);
        }

        uint[]? path = null;
        foreach (var (key, below) in written.Reverse().Zip(written.Reverse().Skip(1)))
        {
            Assert.True(table.Seek(key)!.Value.Key.SequenceEqual(key));
            Assert.True(table.SeekBelow(key, ref path)!.Value.Key.SequenceEqual(below));
        }
    }

    private void Put(byte[] key, ReadOnlyMemory<byte> value)
    {
        var batch = new StoreBatch(new LogPosition(table.Applied.Index.Next(), new Term(1)));
        batch.Put(key, value);
        table.Add(batch);
    }

    private ReadOnlyMemory<byte> Read(byte[] key) => table.Find(key, KeyHash.Of(key), long.MaxValue)!.Value.Read()!.Value;
}
