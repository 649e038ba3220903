using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Status;

public sealed class ShardSizeTests
{
    /// <summary>What the store adds to each key and value.</summary>
    private const int RowBytesMax = 32;

    private readonly Dictionary<Key, (int Shard, int Bytes)> _written = [];

    /// <summary>A few huge values among small ones, and more keys in a shard than one step counts.</summary>
    [Fact]
    public async Task The_status_says_how_many_keys_and_bytes_each_shard_holds()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, groups: 2);
        await PutAsync(cluster, Enumerable.Range(0, 200).Select(i => ($"key {i}", i % 50 == 0 ? 1 << 20 : 100)));
        await PutAsync(cluster, Enumerable.Range(0, 4_500).Select(i => ($"{{tag}}{i}", 10)));
        await UntilCountedAsync(cluster);

        await PutAsync(cluster, [("key 0", 1)]);
        Assert.IsType<Done>(await cluster.AskAsync(0, new Delete(Key.FromText("key 50"))));
        _written.Remove(Key.FromText("key 50"));

        await UntilCountedAsync(cluster);
    }

    [Fact]
    public async Task A_large_value_is_one_key_with_the_bytes_of_all_its_parts()
    {
        const int Bytes = 3 << 20;
        await using var cluster = await TestCluster.StartAsync(nodes: 1, groups: 1);

        await cluster[0].Store.PutObjectAsync(Key.FromText("large"), new MemoryStream(new byte[Bytes]));

        await TestCluster.UntilAsync(async () =>
        {
            var shards = (await cluster[0].StatusAsync(TimeSpan.FromSeconds(1))).Shards;
            return shards.Sum(shard => shard.Keys) == 1
                && shards.Sum(shard => shard.Bytes) is > Bytes and < Bytes + 20_000;
        });
    }

    private async Task PutAsync(TestCluster cluster, IEnumerable<(string Key, int Bytes)> rows)
    {
        foreach (var chunk in rows.Select(row => new Put(Key.FromText(row.Key), new byte[row.Bytes])).Chunk(500))
        {
            foreach (var (put, reply) in chunk.Zip(await Task.WhenAll(chunk.Select(put => cluster.AskAsync(0, put)))))
            {
                var shard = Assert.IsType<Done>(reply).Mark!.Value.Shard.Value;
                _written[put.Key] = (shard, put.Key.Span.Length + put.Value.Length);
            }
        }
    }

    private Task UntilCountedAsync(TestCluster cluster) => TestCluster.UntilAsync(async () =>
    {
        var rows = _written.Values.ToLookup(row => row.Shard, row => row.Bytes);
        var shards = (await cluster[0].StatusAsync(TimeSpan.FromSeconds(1))).Shards;
        return shards.Length == 16 && shards.All(shard => shard.Keys == rows[shard.Shard].Count()
            && shard.Bytes - rows[shard.Shard].Sum() is var added && added >= 0 && added <= shard.Keys * RowBytesMax);
    });
}
