using ShardedKv.Actors.Status;
using ShardedKv.Actors.Tests.Journals;

namespace ShardedKv.Actors.Tests.Members;

/// <summary>A disk that becomes very slow, under load.</summary>
[Trait("Category", "Long")]
public sealed class SlowDiskTests
{
    [Fact]
    public async Task A_node_whose_disk_alone_is_slow_leads_nothing_until_it_is_quick_again()
    {
        SlowJournal.SlowNodes = [];
        await using var cluster = await TestCluster.StartAsync(3, settings: SlowJournal.Settings + "peer.hello-interval = 200ms");
        using var end = new CancellationTokenSource();
        var load = WriteUntilAsync(cluster, end.Token);
        await MemberCluster.StatusAsync(cluster, 1, status => Led(status).Contains("n1"));

        SlowJournal.SlowNodes = ["n1"];
        await MemberCluster.StatusAsync(cluster, 1, status => !Led(status).Contains("n1"));

        SlowJournal.SlowNodes = [];
        await MemberCluster.StatusAsync(cluster, 1, status => Led(status).Contains("n1"));
        await end.CancelAsync();
        await load;
    }

    private static async Task WriteUntilAsync(TestCluster cluster, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            await MemberCluster.WriteAsync(cluster, keys: 20, "v", 1, 2);
        }
    }

    private static IEnumerable<string?> Led(ClusterStatus status) => status.Groups.Select(group => group.LeaderNode);
}
