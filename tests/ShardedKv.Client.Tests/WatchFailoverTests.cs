using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

public sealed class WatchFailoverTests
{
    private static readonly Key Leader = Key.FromText("leader");

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_client_leaves_a_node_that_is_cut_off_and_neither_loses_nor_repeats_a_change()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 3);
        await using var cutOff = await StoreInProcess.StartAsync(1);
        await using var healthy = await StoreInProcess.StartAsync(1);
        (cutOff.Region, healthy.Region) = (cluster[0].Store, cluster[1].Store);
        using var client = new KvClient(new KvClientOptions([cutOff.Address, healthy.Address]));
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(40));
        var (seen, written) = (new List<string>(), 0);

        await foreach (var news in client.WatchAsync(new Watch(KeyRange.All), patience.Token))
        {
            seen.AddRange(news.Changes.Select(change => Encoding.UTF8.GetString(change.Value!.Value.Span)));
            if (seen.Count == 3)
            {
                break;
            }

            if (seen.Count == written)
            {
                if (written == 1)
                {
                    cluster.Partition([0]);
                }

                var put = new Put(Leader, Encoding.UTF8.GetBytes($"{++written}"));
                Assert.IsType<Done>(await cluster[1].Store.AskAsync(put, TimeSpan.FromSeconds(30)));
            }
        }

        Assert.Equal(["1", "2", "3"], seen);
    }
}
