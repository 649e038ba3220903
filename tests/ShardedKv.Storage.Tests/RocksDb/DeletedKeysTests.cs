using System.Buffers.Binary;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>Listings do not step over the same deleted keys again and again.</summary>
/// <remarks>The tests that count flush too rarely for RocksDB to compact, which would drop the deletions.</remarks>
public sealed class DeletedKeysTests : IDisposable
{
    private const int ValueBytesMax = 2_048;

    private static readonly StoreRange Queue = new([7], [8]);

    private readonly TemporaryDirectory directory = new();
    private readonly ReplicaStore store;
    private long skipped;

    public DeletedKeysTests() => store = ReplicaStore.Open(
        directory.Of("store.db"),
        Options with { ListingFlushPause = TimeSpan.Zero, SkippedDeletions = count => skipped += count });

    public void Dispose()
    {
        store.Dispose();
        directory.Dispose();
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task Deletions_in_files_are_stepped_over_once(bool descending)
    {
        await FlushAsync(puts: Enumerable.Range(0, 5_002), deletes: []);
        await FlushAsync(puts: [], deletes: Enumerable.Range(1, 5_000));
        var expected = descending ? "5001 0" : "0 5001";

        Assert.Equal((expected, 5_000), List(3, descending));
        Assert.Equal((expected, 0), List(3, descending));
        Assert.Equal(0, List(3, !descending).Skipped);
    }

    [Fact]
    public async Task A_row_that_comes_and_goes_between_two_flushes_leaves_no_deletion()
    {
        await FlushAsync(puts: [0, 1, 9], deletes: []);
        Write(puts: [1, 2, 3], deletes: []);
        await FlushAsync(puts: [], deletes: [1, 2, 3]);

        Assert.Equal(("0 9", 1), List(3));
    }

    [Fact]
    public async Task Deletions_between_rows_are_compacted_once_they_have_cost_the_listings_much()
    {
        const int Rows = 2_000;
        await FlushAsync(puts: Enumerable.Range(0, 10 * Rows), deletes: []);
        await FlushAsync(puts: [], deletes: Enumerable.Range(0, 10 * Rows).Where(number => number % 10 != 0));
        var (keys, each) = List(Rows);
        Assert.Equal(9 * Rows, each);

        for (var total = each; total < Reclaimer.SkippedDeletionsMin - each; total += each)
        {
            Assert.Equal(each, List(Rows).Skipped);
        }

        await UntilAsync(() => List(Rows) == (keys, 0), () => "the listings have caused no compaction");
    }

    [Fact]
    public async Task Flushes_are_merged_once_many_listings_have_sought_in_each_since_the_last_one()
    {
        for (var flush = 1; flush <= 3; flush++)
        {
            await FlushAsync(puts: [flush], deletes: []);
            for (var page = 1; page < Reclaimer.PagesMin; page++)
            {
                List(1);
            }
        }

        var files = TableFiles();
        Assert.InRange(files, 3, int.MaxValue);

        Assert.Equal("1 2 3", List(3).Keys);

        await UntilAsync(() => TableFiles() < files, () => "the listings have caused no compaction");

        int TableFiles() => Directory.GetFiles(directory.Of("store.db"), "*.sst").Length;
    }

    [Fact]
    public async Task Deletions_that_only_the_read_ahead_meets_are_stepped_over_once()
    {
        await FlushAsync(puts: Enumerable.Range(0, 5_002), deletes: []);
        await FlushAsync(puts: [], deletes: Enumerable.Range(1, 5_000));

        Assert.Equal(("0", 5_000), List(1));
        Assert.Equal(("0", 0), List(1));
    }

    [Fact]
    public async Task A_queue_that_is_consumed_all_the_time_steps_over_its_newest_deletions_only()
    {
        const int Round = ListingFlushes.DeletionsMin;
        await FlushAsync(puts: Enumerable.Range(0, Round + 5), deletes: []);
        for (var head = Round; head <= 10 * Round; head += Round)
        {
            Write(puts: Enumerable.Range(head + 5, Round), deletes: Enumerable.Range(head - Round, Round));

            Assert.Equal(($"{head}", Round), List(1));
            await UntilAsync(() => store.Durable == store.Applied, () => "the listing has caused no flush");
            Assert.Equal(($"{head}", Round), List(1));
            Assert.Equal(($"{head}", 0), List(1));
        }
    }

    [Fact]
    public async Task A_key_that_is_written_among_the_deleted_ones_is_listed_but_not_by_an_older_snapshot()
    {
        await FlushAsync(puts: Enumerable.Range(0, 5_000), deletes: []);
        await FlushAsync(puts: [], deletes: Enumerable.Range(0, 5_000));
        Assert.Equal(("", 5_000), List(3));
        using var older = store.Snapshot();

        await FlushAsync(puts: [2_500], deletes: []);

        Assert.Empty(older.Scan(Queue.First, Queue.End));
        Assert.Equal(("2500", 0), List(3));

        // Going backward, RocksDB also meets the key's own earlier deletion.
        Assert.Equal(("2500", 1), List(3, descending: true));
    }

    [Fact]
    public void Listings_ask_for_a_flush_after_many_deletions_and_then_pause()
    {
        var (asked, total) = (0, 0L);
        var flushes = new ListingFlushes(Options with { ListingFlushPause = TimeSpan.FromHours(1) }, () => asked++);

        flushes.Skipped(ListingFlushes.DeletionsMin - 1, ref total);
        Assert.Equal(0, asked);
        flushes.Skipped(1, ref total);
        flushes.Skipped(100_000, ref total);

        Assert.Equal(1, asked);
    }

    [Fact]
    public void A_listing_that_asks_a_closed_store_for_a_flush_goes_on()
    {
        Write(puts: [0, 1_000], deletes: Enumerable.Range(1, 999));
        using var snapshot = store.Snapshot();
        using var rows = IListsRows.List(snapshot, Queue, false, ValueBytesMax, 2).GetEnumerator();
        Assert.True(rows.MoveNext());

        store.Dispose();

        Assert.True(rows.MoveNext());
        Assert.Equal((1_000, 999), (NumberOf(rows.Current.Key), skipped));
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public async Task Listings_show_exactly_the_keys_that_exist_while_runs_of_keys_come_and_go(int seed)
    {
        var (random, keys) = (new Random(seed), new SortedSet<int>());
        for (var step = 0; step < 40; step++)
        {
            int[] deletes = [.. Enumerable.Range(random.Next(400), random.Next(150))];
            int[] puts = [.. Enumerable.Range(0, random.Next(12)).Select(_ => random.Next(500)).Except(deletes)];
            Write(puts, deletes);
            keys.ExceptWith(deletes);
            keys.UnionWith(puts);
            if (random.Next(3) > 0)
            {
                await store.FlushAsync().WaitAsync(Patience);
            }

            for (var listing = 0; listing < 10; listing++)
            {
                var (first, rows, descending) = (random.Next(400), random.Next(1, 30), random.Next(2) == 0);
                var end = first + random.Next(1, 400);
                var expected = keys.Where(key => key >= first && key < end);

                Assert.Equal(
                    string.Join(' ', (descending ? expected.Reverse() : expected).Take(rows)),
                    List(rows, descending, new StoreRange(KeyOf(first), KeyOf(end))).Keys);
            }
        }
    }

    [Fact]
    public async Task A_listing_reads_only_the_head_of_a_large_value_and_other_scans_get_what_they_ask_for()
    {
        var batch = new StoreBatch(new LogPosition(store.Applied.Index.Next(), new Term(1)));
        batch.Put(KeyOf(1), new byte[100_000]);
        store.Write(batch);
        await store.FlushAsync().WaitAsync(Patience);
        using var snapshot = store.Snapshot();

        var listed = Assert.Single(IListsRows.List(snapshot, Queue, false, ValueBytesMax, 2)).Value;

        Assert.Equal((IListsRows.HeadBytes, true), (listed.Length, IListsRows.MayBeCut(listed, ValueBytesMax)));
        Assert.Equal(100, Assert.Single(snapshot.Scan(Queue.First, Queue.End, false, 100)).Value.Length);
    }

    [Fact]
    public void The_ranges_that_are_remembered_are_bounded()
    {
        var empty = new EmptyRanges(KeyRanges.None);

        for (var range = 0; range < 2 * EmptyRanges.RangesMax; range++)
        {
            empty.Add(new StoreRange(KeyOf(2 * range), KeyOf((2 * range) + 1)));
        }

        Assert.Equal(EmptyRanges.RangesMax, empty.Known.All.Count);
    }

    private static byte[] KeyOf(int number)
    {
        byte[] key = [7, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(1), number);
        return key;
    }

    private static int NumberOf(ReadOnlyMemory<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key.Span[1..]);

    private void Write(IEnumerable<int> puts, IEnumerable<int> deletes)
    {
        var batch = new StoreBatch(new LogPosition(store.Applied.Index.Next(), new Term(1)));
        foreach (var number in puts)
        {
            batch.Put(KeyOf(number), new byte[8]);
        }

        foreach (var number in deletes)
        {
            batch.Delete(KeyOf(number));
        }

        store.Write(batch);
    }

    private Task FlushAsync(IEnumerable<int> puts, IEnumerable<int> deletes)
    {
        Write(puts, deletes);
        return store.FlushAsync().WaitAsync(Patience);
    }

    private (string Keys, long Skipped) List(int rows, bool descending = false, StoreRange? range = null)
    {
        skipped = 0;
        using var snapshot = store.Snapshot();
        var listed = IListsRows.List(snapshot, range ?? Queue, descending, ValueBytesMax, rows + 1).Take(rows);
        return (string.Join(' ', listed.Select(row => NumberOf(row.Key))), skipped);
    }
}
