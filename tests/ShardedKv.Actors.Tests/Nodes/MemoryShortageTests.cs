using Akka.Actor;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Nodes;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>A running node whose parts fail, one at a time.</summary>
public sealed class MemoryShortageTests
{
    private static readonly Put Before = new(Key.FromText("before"), "kept"u8.ToArray());
    private static readonly Put After = new(Key.FromText("after"), "v"u8.ToArray());

    [Fact]
    public async Task A_journal_whose_writer_ran_out_of_memory_is_opened_again_and_has_lost_nothing()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        Assert.IsType<Done>(await cluster.AskAsync(0, Before));
        var directory = NodeJournal.LogDirectory((ExtendedActorSystem)cluster.System(0), cluster[0].Settings.Journal)!;
        var failing = OpenLogs.Of(directory)!;

        failing.BeforeBatch = () => throw new InsufficientMemoryException();

        await TestCluster.UntilAsync(async () => await cluster.AskAsync(0, After) is Done);
        Assert.NotSame(failing, OpenLogs.Of(directory));
        Assert.Equal(Before.Value.ToArray(), Assert.IsType<Found>(await cluster.AskAsync(0, new Get(Before.Key))).Value.ToArray());
        Assert.Null(cluster[0].RestartReason);
    }

    [Fact]
    public async Task Links_whose_actors_fail_are_made_anew()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1);
        Assert.IsType<Done>(await cluster.AskAsync(0, Before));

        foreach (var peer in (string[])["n2", "n3"])
        {
            var path = $"/system/{NodeActor.ActorName}/peer-{peer}";
            var link = await cluster.System(0).ActorSelection(path).ResolveOne(TestCluster.Patience);
            link.Tell(Kill.Instance);
            await link.WatchAsync().WaitAsync(TestCluster.Patience);
        }

        await TestCluster.UntilAsync(async () => await cluster.AskAsync(0, After) is Done);
    }

    [Fact]
    public async Task A_replica_that_ends_with_an_unexpected_exception_fails_liveness_and_the_node_goes_on()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        await cluster.ServingAsync(0);

        cluster.System(0).ActorSelection($"/system/{NodeActor.ActorName}/g1-*").Tell(Kill.Instance);

        await TestCluster.UntilAsync(() => Task.FromResult(cluster[0].RestartReason is not null));
        Assert.StartsWith("the replica of g1 failed unexpectedly", cluster[0].RestartReason, StringComparison.Ordinal);
        Assert.False(cluster[0].Ended.IsCompleted);
    }
}
