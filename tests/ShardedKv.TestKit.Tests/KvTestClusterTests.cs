using System.Diagnostics;
using System.Text;
using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>All of them in one cluster, which each test leaves as it was.</summary>
public sealed class KvTestClusterTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(1);

    private readonly Key _cart = Key.FromText($"cart/{Guid.NewGuid()}");

    private KvTestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task When_a_keys_leader_is_killed_another_takes_over_and_it_finds_its_data_again()
    {
        var leader = await Cluster.LeaderOfAsync(_cart);
        Assert.IsType<Done>(await leader.Store.AskAsync(Put("book")));

        await leader.KillAsync();

        Assert.False(leader.IsRunning);
        Assert.Contains("RestartAsync", Assert.Throws<InvalidOperationException>(() => leader.Region).Message);
        Assert.NotEqual(leader, await Cluster.LeaderOfAsync(_cart));
        await Cluster.UntilAsync(KvTestCondition.Holds(_cart, "book"));

        await leader.RestartAsync();
        Assert.Equal("book", await ReadAsync(leader));
    }

    [Fact]
    public async Task A_watch_tells_every_change_once_though_its_leader_is_killed()
    {
        var leader = await Cluster.LeaderOfAsync(_cart);
        var watcher = Cluster[(leader.Index + 1) % 3].Store;
        using var ended = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var changes = new List<string>();
        var written = 0;
        await foreach (var news in watcher.WatchAsync(new Watch(KeyRange.Prefix("cart/")), Soon, ended.Token))
        {
            changes.AddRange(news.Changes.Where(change => change.Key == _cart).Select(change => $"{change.Kind} {Encoding.UTF8.GetString(change.Value.GetValueOrDefault().Span)}"));
            if (written == 6 && changes.Count == 6)
            {
                break;
            }

            if (changes.Count == written && written < 6)
            {
                if (written == 3)
                {
                    await leader.KillAsync();
                }

                Assert.IsType<Done>(await watcher.AskAsync(++written % 3 == 0 ? new Delete(_cart) : Put($"{written}")));
            }
        }

        await leader.RestartAsync();
        Assert.Equal(["Put 1", "Put 2", "Deleted ", "Put 4", "Put 5", "Deleted "], changes);
    }

    [Fact]
    public async Task A_paused_node_answers_once_it_goes_on_and_others_lead_meanwhile()
    {
        var paused = await Cluster.LeaderOfAsync(_cart);
        paused.Pause();
        var waiting = paused.Store.AskAsync(new Get(_cart));

        var leader = await Cluster.LeaderOfAsync(_cart);
        Assert.NotEqual(paused, leader);
        Assert.IsType<Done>(await leader.Store.AskAsync(Put("pen")));
        Assert.False(waiting.IsCompleted);

        paused.Resume();
        Assert.Equal("pen", Text(await waiting));
    }

    /// <summary>The two that are left need each other for every group, though one of them has only just come back.</summary>
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    [InlineData(2, 0)]
    public async Task Soon_after_a_node_is_back_another_may_go(int restarted, int paused)
    {
        await Cluster[restarted].StopAsync();
        await Cluster[restarted].RestartAsync();

        Cluster[paused].Pause();
        await Cluster.UntilAsync(KvTestCondition.AllServe);

        Cluster[paused].Resume();
        await Cluster.UntilAsync(KvTestCondition.AllServe);
    }

    [Fact]
    public async Task A_node_that_is_cut_off_refuses_and_knows_what_was_written_after_healing()
    {
        var cut = await Cluster.LeaderOfAsync(_cart);
        Cluster.Partition([cut.Index]);

        var leader = await Cluster.LeaderOfAsync(_cart);
        Assert.IsType<Done>(await leader.Store.AskAsync(Put("cup")));
        Assert.IsType<Unavailable>(await cut.Store.AskAsync(new Get(_cart), Soon));

        Cluster.Heal();
        Assert.Equal("cup", await ReadAsync(cut));
        await Cluster.UntilAsync(KvTestCondition.AllServe);
    }

    [Fact]
    public async Task A_shard_moves_to_the_next_group_and_back()
    {
        Assert.IsType<Done>(await Cluster[0].Region.Ask<KvReply>(new RegionRequest(Put("map"), Soon * 30)));

        var next = await Cluster.MoveAsync(_cart);
        var then = await Cluster.MoveAsync(_cart);
        await Cluster.UntilAsync(KvTestCondition.AllShardsServed);

        Assert.NotEqual(next, then);
        Assert.Equal("map", await ReadAsync(Cluster[2]));
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => Cluster.MoveAsync(_cart, group: 99));
        Assert.Contains("g99", refused.Message);
    }

    /// <summary>The shard takes the key's time along, and the leader that it finds there removes the key although nobody writes.</summary>
    [Fact]
    public async Task A_key_expires_in_its_time_after_its_shard_has_moved()
    {
        var hour = TimeSpan.FromHours(1);
        Assert.IsType<Done>(await Cluster[0].Store.AskAsync(Put("bread") with { ExpiresAfter = hour }));
        await Cluster.MoveAsync(_cart);
        Assert.InRange(Assert.IsType<Found>(await Cluster[1].Store.AskAsync(new Get(_cart))).ExpiresIn!.Value, hour / 2, hour);

        var time = Stopwatch.StartNew();
        Assert.IsType<Done>(await Cluster[1].Store.AskAsync(new Expire(_cart, Soon)));
        await Cluster.UntilAsync(KvTestCondition.Holds(_cart, null));

        Assert.True(time.Elapsed >= Soon, $"it was gone after {time.Elapsed}");
        Assert.All(await Task.WhenAll(Cluster.Nodes.Select(node => node.Store.AskAsync(new Get(_cart)))), reply => Assert.IsType<NotFound>(reply));
    }

    [Fact]
    public async Task Waiting_in_vain_says_for_what_and_what_was_there_instead()
    {
        await Cluster[0].Store.AskAsync(Put("book"));

        var value = await Assert.ThrowsAsync<KvTestTimeoutException>(() => Cluster.UntilAsync(KvTestCondition.Holds(_cart, "pen"), TimeSpan.Zero));
        var leader = await Assert.ThrowsAsync<KvTestTimeoutException>(() => Cluster.UntilAsync(new("the cart is sent", _ => throw new FormatException("no cart")), TimeSpan.Zero));

        Assert.Matches(
            $"^Timed out after 0 s waiting until {_cart} is 'pen'. Last seen: 'book' at v\\d+$", value.Message);
        Assert.Matches("0 s.*the cart is sent.*no cart", leader.Message);
        Assert.IsType<FormatException>(leader.InnerException);
    }

    [Fact]
    public void Sides_of_a_cut_are_of_nodes_that_are_there_each_on_one()
    {
        Assert.Throws<ArgumentException>(() => Cluster.Partition([0, 1], [1, 2]));
        Assert.Throws<ArgumentException>(() => Cluster.Partition([3]));
    }

    [Fact]
    public async Task The_data_goes_with_the_cluster()
    {
        string directory;
        await using (var cluster = await KvTestCluster.StartAsync(nodes: 1, options => options.Config = "shop.name = corner"))
        {
            directory = cluster[0].System.Settings.Config.GetString("sharded-kv.node.data-directory");
            Assert.Equal("corner", cluster[0].System.Settings.Config.GetString("shop.name"));
            Assert.True(Directory.Exists(directory));
        }

        Assert.False(Directory.Exists(Path.GetDirectoryName(directory)));
    }

    [Fact]
    public async Task A_setting_that_is_wrong_is_named_at_the_start()
    {
        var refused = await Assert.ThrowsAsync<SettingsException>(() => KvTestCluster.StartAsync(nodes: 1, options => options.Shards = 0));

        Assert.Contains("sharded-kv.shards", refused.Message);
    }

    private Put Put(string value) => new(_cart, Encoding.UTF8.GetBytes(value));

    private async Task<string> ReadAsync(KvTestNode node) => Text(await node.Store.AskAsync(new Get(_cart)));

    private static string Text(KvReply reply) => Encoding.UTF8.GetString(Assert.IsType<Found>(reply).Value.Span);
}
