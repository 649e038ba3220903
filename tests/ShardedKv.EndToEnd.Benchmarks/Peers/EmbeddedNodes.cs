using ShardedKv.EndToEnd.Benchmarks.Journals;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The applications that embed the nodes of one cluster.</summary>
internal sealed class EmbeddedNodes(LoadProcess[] nodes) : IDisposable
{
    public LoadProcess First => nodes[0];

    public static Task<EmbeddedNodes> StartAsync(
        Build build, string folder, params (string Name, string Value)[] variables) =>
        StartAsync(build, folder, "member", JournalNode.Nodes, variables);

    /// <param name="load">The application of <see cref="EmbeddedLoad"/>.</param>
    public static async Task<EmbeddedNodes> StartAsync(
        Build build, string folder, string load, int count = JournalNode.Nodes,
        params (string Name, string Value)[] variables)
    {
        var port = FreePorts.Blocks(count).Remote;
        variables = [.. variables, (JournalNode.NodesVariable, $"{count}")];
        Task<LoadProcess>[] starts = [.. Enumerable.Range(1, count)
            .Select(node => build.StartAsync([load, $"{node}", folder, $"{port}"], variables))];
        try
        {
            return new EmbeddedNodes(await Task.WhenAll(starts));
        }
        catch
        {
            Stop([.. starts.Where(start => start.IsCompletedSuccessfully).Select(start => start.Result)]);
            throw;
        }
    }

    /// <summary>All callers are in the first node's process.</summary>
    public Contender As(string name, string operation) => First.As(name, operation) with { CostsAsync = CostsAsync };

    /// <summary>The callers are spread over the nodes. The p99 is the worst of the nodes'.</summary>
    public Contender AsSpread(string name, string operation) => new(
        name,
        async (callers, time) =>
        {
            var loads = await Task.WhenAll(nodes.Select((node, place) =>
                node.RunAsync(new LoadOrder(operation, (callers + place) / nodes.Length, time))));
            return new LoadResult(
                loads.Sum(load => load.Requests), loads.Sum(load => load.PerSecond),
                loads.Max(load => load.P99Milliseconds), loads.Sum(load => load.Errors),
                loads.Max(load => load.SlowestMilliseconds));
        },
        CostsAsync);

    /// <summary>Measures one caller in the first process, while all others run <paramref name="rivals"/> in the other
    /// two.</summary>
    public Contender AsOneAmong(string name, string operation, string rivals) => new(
        name,
        async (callers, time) => (await Task.WhenAll(nodes.Select((node, place) => node.RunAsync(
            place == 0 ? new(operation, 1, time) : new(rivals, callers / (nodes.Length - 1), time)))))[0],
        CostsAsync);

    public void Dispose() => Stop(nodes);

    /// <summary>Kills them, because a node that stops in order would wait for the others.</summary>
    private static void Stop(LoadProcess[] started)
    {
        Array.ForEach(started, node => node.Kill());
        Array.ForEach(started, node => node.Dispose());
    }

    private Task<ProcessCosts> CostsAsync() => Task.FromResult(ProcessCosts.Of(nodes.Select(node => node.Id)));
}
