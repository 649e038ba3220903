using System.Text;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Stores;
using ShardedKv.Storage.Tests.Stores;

namespace ShardedKv.Storage.Tests.RocksDb;

public sealed class KnownGapsTests
{
    private const int Lookups = 100_000;

    private readonly KnownGaps gaps = new(KeyRanges.None);
    private byte[][] stored = [];
    private int seeks;

    [Fact]
    public void Rising_keys_of_many_series_soon_need_no_lookup()
    {
        stored = [.. Enumerable.Range(0, 100).Select(series => KeyOf(series, 0))];

        var left = Enumerable.Range(0, Lookups).Count(step => NeedsLookup(KeyOf(step * 5 % 99, 1 + step)));

        Assert.InRange(left, 99, Lookups / 20);
    }

    [Fact]
    public void Scattered_keys_cause_few_seeks_and_no_stored_key_is_called_missing()
    {
        var random = new Random(1);
        stored = [.. Enumerable.Range(0, 100_000).Select(series => KeyOf(series, 5))];

        foreach (var (series, number) in Enumerable.Range(0, Lookups).Select(_ => (random.Next(100_000), random.Next(10))))
        {
            Assert.True(NeedsLookup(KeyOf(series, number)) || number != 5);
        }

        Assert.InRange(seeks, KnownGaps.FreeSeeks, 2 * Lookups / KnownGaps.WastedShare / KnownGaps.LookupsPerSeek);
    }

    [Fact]
    public async Task A_store_finds_its_rows_behind_gaps_and_deletions_and_after_each_flush()
    {
        using var directory = new TemporaryDirectory();
        using var store = ReplicaStore.Open(directory.Of("store.db"), RocksStores.Options);
        var model = new StoreModel();
        string[] keys = [.. Enumerable.Range(0, 3_000).Select(number => $"key-{number:0000}")];
        Func<int, bool>[] stages =
        [
            number => number % 500 == 250,
            number => number is >= 1_000 and < 2_000,
            number => number is 1_999 or 2_500,
            number => number is 1_999 or 2_500 or 2_700,
        ];

        foreach (var (isStored, wasStored) in stages.Zip(stages.Prepend(_ => false)))
        {
            var changed = Enumerable.Range(0, keys.Length).Where(number => isStored(number) != wasStored(number));
            store.Write(model.Next(1, [.. changed.Select(number => (keys[number], isStored(number) ? "value" : null))]));
            await store.FlushAsync();
            using var snapshot = store.Snapshot();
            for (var pass = 0; pass < 2; pass++)
            {
                List<string> found = [];
                IReadsManyKeys.Read(
                    snapshot, [.. keys.Select(Encoding.UTF8.GetBytes)], (key, _) => found.Add(Encoding.UTF8.GetString(key)));
                Assert.Equal(keys.Where((_, number) => isStored(number)), found.Order(StringComparer.Ordinal));
            }
        }
    }

    private static byte[] KeyOf(int series, int number) => Encoding.UTF8.GetBytes($"{series:000000}/{number:000000}");

    private bool NeedsLookup(byte[] key)
    {
        List<byte[]> keys = [key];
        gaps.Sift(keys, from =>
        {
            seeks++;
            var place = Array.BinarySearch(stored, from, StoreKeyComparer.Instance);
            return stored.ElementAtOrDefault(place < 0 ? ~place : place) ?? [0xFF];
        });
        return keys.Count == 1;
    }
}
