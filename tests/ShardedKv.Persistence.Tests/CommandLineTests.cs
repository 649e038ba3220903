using Akka.Actor;
using Akka.Persistence.Journal;
using ShardedKv.Client;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

[Trait("Category", "Long")]
public sealed class CommandLineTests
{
    [Fact]
    public async Task Skv_lists_persistence_ids_and_shows_their_events_as_harmless_text()
    {
        using var folder = new TestFolder();
        await using var cluster = await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1");
        Assert.Equal((1, ""), await RunAsync("persistence-ids"));
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        var setup = BootstrapSetup.Create().WithConfig(NodeSpec.Plugins).And(new KvPersistenceSetup(client));
        await using var scope = new SystemScope(ActorSystem.Create("shop", setup));
        var (order, odd) = (new JournalDriver(scope.System, "order-1"), new JournalDriver(scope.System, "a\u001b{b}"));
        await order.Write(order.Event(1), order.Event(2, new Tagged(new byte[] { 0xFF, 0x0A }, ["paid"])));
        await odd.Write(odd.Event(1));

        Assert.Equal((0, "a\\x1b{b}\t1\norder-1\t2\n"), await RunAsync("persistence-ids"));
        Assert.Equal((0, """{"persistenceId":"order-1","highestSequenceNr":2}""" + "\n"), await RunAsync("persistence-ids", "or", "--json"));
        Assert.EndsWith("\tpaid\t\\xff\\n\n", (await RunAsync("events", "order-1", "--from", "2")).Output, StringComparison.Ordinal);
        Assert.EndsWith("\"payload64\":\"_wo\"}\n", (await RunAsync("events", "order-1", "--json")).Output, StringComparison.Ordinal);
        Assert.Equal((1, ""), await RunAsync("events", "order-2"));

        // These take several pages of a listing.
        var longer = new JournalDriver(scope.System, "long");
        for (var number = 1; number <= 100; number++)
        {
            await longer.Write(longer.Event(number, new string('x', 50_000)));
        }

        Assert.Equal(100, (await RunAsync("events", "long")).Output.Count('\n'));

        async Task<(int Code, string Output)> RunAsync(params string[] arguments)
        {
            var (code, output, _) = await SkvProcess.RunAsync([.. arguments, "--address", cluster.Addresses[0].Authority]);
            return (code, output);
        }
    }
}
