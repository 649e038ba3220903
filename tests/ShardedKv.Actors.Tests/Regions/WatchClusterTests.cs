using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Regions;

public sealed class WatchClusterTests
{
    private static readonly Key Quiet = Key.FromText("{a}quiet");

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_watcher_at_a_leader_that_is_cut_off_is_told_so_and_a_watcher_elsewhere_notices_nothing()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, groups: 1);
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        Assert.IsType<Done>(await cluster.AskAsync(0, new Put(Quiet, default)));
        var status = await cluster[0].StatusAsync(TimeSpan.FromSeconds(5));
        var leader = status.Groups.Single(row => row.Group == 1).LeaderNode;
        var cut = Enumerable.Range(0, 3).Single(node => $"n{node + 1}" == leader);
        var other = (cut + 1) % 3;
        await using var here = Replies(cluster[cut].Store, patience.Token);
        await using var there = Replies(cluster[other].Store, patience.Token);
        await Task.WhenAll(NextAsync(here), NextAsync(there));
        var (atCut, atOther) = (NextAsync(here), NextAsync(there));

        cluster.CutOff(cut);
        Assert.IsType<Unavailable>(await atCut);
        Assert.IsType<Done>(await cluster.AskAsync(other, new Put(Quiet, default)));
        Assert.Single(Assert.IsType<Watched>(await atOther).Changes);
        cluster.Heal(cut);

        while (await NextAsync(here) is Unavailable)
        {
        }

        Assert.Single(Assert.IsType<Watched>(here.Current).Changes);
    }

    [Fact]
    public async Task A_cancelled_watcher_gets_a_last_token_that_survives_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, groups: 1);
        using var stopping = new CancellationTokenSource(TestCluster.Patience);
        var watch = new Watch(KeyRange.Only(Quiet));
        var begun = Assert.IsType<Watched>(await cluster.AskAsync(0, watch)).Next;
        var waiting = cluster[0].Store.AskAsync(watch with { From = begun }, TimeSpan.FromHours(1), stopping.Token);
        var written = await cluster.AskAsync(0, new Put(Key.FromText("{a}busy"), default));
        await TestCluster.UntilAsync(async () =>
            await cluster.AskAsync(0, watch with { From = begun }, TimeSpan.FromMilliseconds(1)) is Watched polled
            && !polled.Next.Marks.SequenceEqual(begun.Marks));

        await stopping.CancelAsync();
        var last = (await Assert.ThrowsAsync<WatchCanceledException>(() => waiting)).Last;
        await cluster.StopAsync(0);
        cluster.Start(0);
        await cluster.ServingAsync(0);
        await cluster.AskAsync(0, new Put(Quiet, default));

        Assert.Equal(begun.With(written.Mark), last.Next);
        var resumed = await cluster.AskUntilDoneAsync(0, watch with { From = last.Next });
        Assert.Equal(Quiet, Assert.Single(Assert.IsType<Watched>(resumed).Changes).Key);
    }

    private static IAsyncEnumerator<KvReply> Replies(IKvStore store, CancellationToken cancellation) =>
        store.WatchRepliesAsync(new Watch(KeyRange.All), TimeSpan.FromHours(1), cancellation)
            .GetAsyncEnumerator(cancellation);

    private static async Task<KvReply> NextAsync(IAsyncEnumerator<KvReply> replies)
    {
        Assert.True(await replies.MoveNextAsync());
        return replies.Current;
    }
}
