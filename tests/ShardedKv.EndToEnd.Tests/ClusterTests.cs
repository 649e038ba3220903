using System.Diagnostics;
using System.Globalization;
using ShardedKv.Actors.Status;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A cluster of real processes, as a user runs it.</summary>
[Collection(Alone.Name)]
public class ClusterTests(ITestOutputHelper output)
{
    private const int Keys = 4_000;
    private const int Parallel = 32;

    [Fact]
    public async Task Every_acknowledged_write_outlives_the_death_of_the_busiest_node_and_is_told_to_who_watches_there_and_writes_go_on_within_two_seconds()
    {
        using var folder = new TestFolder();
        await using var cluster = await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(3));
        using var writers = new Writers(cluster.Addresses, Keys, Parallel);
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        var begun = Assert.IsType<Watched>((await client.AskAsync(new Watch(KeyRange.All))).Reply).Next;

        await writers.RunAsync(Keys / 4);
        var busiest = Busiest(await cluster.StatusAsync(cluster.Addresses[0]));
        var nodes = cluster.Addresses.OrderByDescending(address => address == cluster.AddressOf(busiest));
        using var watch = SkvProcess.Create("watch", "--prefix", "key-", "--keys", "--json", "--since", begun.ToText(), "--address", string.Join(',', nodes));
        watch.Start();
        var told = new ToldChanges(watch.StandardOutput);
        await told.ReachedAsync(Keys / 4);
        var writing = writers.RunAsync();
        await writers.ReachedAsync(Keys / 2);
        var (killed, killedAt) = (cluster.NodeProcessId(busiest), Stopwatch.GetTimestamp());
        Signals.Send(killed, Signals.Kill);
        await writing;

        var gap = writers.LongestGapAfter(killedAt);
        output.WriteLine($"killed {busiest}; longest time without an acknowledgement: {gap.TotalMilliseconds:0} ms");
        Assert.InRange(gap, TimeSpan.Zero, TimeSpan.FromSeconds(2));
        Assert.Equal(Keys, writers.Acknowledged);
        await told.ReachedAsync(Keys);
        Signals.Send(watch.Id, Signals.Interrupt);
        await watch.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((130, 0), (watch.ExitCode, told.Repeated));

        var witness = cluster.Addresses.First(address => address != cluster.AddressOf(busiest));
        await cluster.WaitForAsync(witness, $"{busiest} catches up", status => StatusClient.CaughtUp(status, busiest));
        Assert.NotEqual(killed, cluster.NodeProcessId(busiest));
        Assert.Contains(
            $"{busiest} ended with code 137; restarting it in 1 s", cluster.Output, StringComparison.Ordinal);
        Assert.Empty(await writers.MissingAsync());
    }

    [Fact]
    public async Task All_data_is_there_after_a_stop_and_a_start_that_adds_a_read_only_node()
    {
        using var folder = new TestFolder();
        var ports = FreePorts.Blocks(4);
        IReadOnlyList<int> children;
        await using (var first = await RunningCluster.StartAsync(folder.Sub("data"), ports))
        {
            using var before = new Writers(first.Addresses, 1_000, Parallel);
            await before.RunAsync();
            children = [.. Enumerable.Range(1, 3).Select(number => first.NodeProcessId($"n{number}"))];
            Assert.Equal(0, await first.StopAsync());
        }

        Assert.All(children, child => Assert.False(IsAlive(child), $"process {child} is still there"));

        await using var second = await RunningCluster.StartAsync(folder.Sub("data"), ports, "--read-only-nodes", "1");
        using var after = new Writers(second.Addresses, 1_000, Parallel);
        Assert.Empty(await after.MissingAsync());

        var voter = second.AddressOf("n1");
        await second.WaitForAsync(voter, "n4 has everything", status => status.Nodes is
            [_, _, _, { Name: "n4", IsReadOnly: true, Reachable: true, LagEntries: 0, LagMs: 0 }]);
        Signals.Send(second.NodeProcessId("n4"), Signals.Stop);
        var health = await SkvProcess.RunAsync("health", "--address", voter.Authority);
        var drain = await SkvProcess.RunAsync("drain", "n4", "--wait", "--address", voter.Authority);

        Assert.Contains("warning: read-only node n4: not reachable from n1.", health.Output, StringComparison.Ordinal);
        Assert.Contains("The read-only node n4 has left the cluster.", drain.Error, StringComparison.Ordinal);
        Assert.Equal((0, 0), (health.Code, drain.Code));
    }

    [Fact]
    public async Task Nodes_end_with_a_parent_that_was_killed_and_the_next_start_finds_their_data()
    {
        using var folder = new TestFolder();
        var ports = FreePorts.Blocks(3);
        await using (var first = await RunningCluster.StartAsync(folder.Sub("data"), ports))
        {
            using var before = new Writers(first.Addresses, 200, Parallel);
            await before.RunAsync();
            Signals.Send(first.ProcessId, Signals.Kill);
        }

        // At once: it has to wait for the nodes of the first run, which still hold ports and data.
        await using var second = await RunningCluster.StartAsync(folder.Sub("data"), ports);
        using var after = new Writers(second.Addresses, 200, Parallel);
        Assert.Empty(await after.MissingAsync());
    }

    private static string Busiest(ClusterStatus status) => status.Groups
        .Where(group => group.LeaderNode is not null)
        .CountBy(group => group.LeaderNode!)
        .OrderByDescending(count => count.Value)
        .ThenBy(count => count.Key, StringComparer.Ordinal)
        .First().Key;

    /// <summary>A process that has ended and waits for its parent to ask counts as ended.</summary>
    private static bool IsAlive(int process)
    {
        try
        {
            var fields = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/stat"));
            return fields[fields.LastIndexOf(')') + 2] != 'Z';
        }
        catch (IOException)
        {
            return false;
        }
    }
}
