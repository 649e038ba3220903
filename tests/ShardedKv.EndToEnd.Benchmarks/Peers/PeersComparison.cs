namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The store beside etcd, Kahuna, PostgreSQL and an earlier build of itself. Only the stores that are being
/// compared run at a time.</summary>
internal sealed class PeersComparison(PeersOptions options, TestFolder folder, TextWriter output, TextWriter progress)
{
    private int _failures;

    /// <returns>The exit code, which is 1 if a part could not be measured. A missed goal does not change it.</returns>
    public async Task<int> RunAsync()
    {
        var rounds = new Rounds(options.Rounds, options.Time, options.WarmUp, progress);
        var servers = new ServerParts(options, folder, rounds);
        var embedded = new EmbeddedParts(options, folder, rounds);
        await TryAsync(servers.RunAsync, "http", "listing", "transactions", "client");
        await TryAsync(servers.RunWithSlowSyncsAsync, "slow-sync");
        await TryAsync(embedded.RunOneNodeAsync, "typed", "ask", "request");
        await TryAsync(embedded.RunThreeNodesAsync, "cluster", "transfers");
        await TryAsync(() => EntitiesPart.RunAsync(options, folder, rounds), "persist", "entities", "sizes");
        await TryAsync(() => EntitiesPart.RunShardedAsync(options, folder, rounds), "sharded");
        await TryAsync(() => embedded.RunQueueAsync("in one shard", "{queue}/"), "queue-one-shard");
        await TryAsync(() => embedded.RunQueueAsync("in all shards", "queue/"), "queue-spread");
        await TryAsync(() => RoundTripsPart.RunAsync(options, folder, rounds), "round-trips");
        await TryAsync(() => CollectionsPart.RunAsync(options, folder, rounds), "collections");
        await TryAsync(() => CollectionsPart.RunSixNodesAsync(options, folder, rounds), "six-nodes");
        await TryAsync(() => ModelsPart.RunAsync(options, folder, rounds), "models");
        string[] lines =
            [.. PeersTable.Of(rounds.Rows), .. PeersTable.StepsOf(rounds.Rows), .. PeersTable.Of(rounds.Findings)];
        await output.WriteLineAsync(string.Join('\n', lines));
        if (options.Chart is { } chart)
        {
            var rows = rounds.Rows.Where(row => row.IsWithPeer == options.HasPeers);
            await File.WriteAllTextAsync(chart, $"{PeersChart.Of(rows)}\n");
        }

        foreach (var build in options.Builds)
        {
            await TryAsync(() => StartAndIdle.MeasureStartAsync(build, folder, output), "start");
            await TryAsync(() => StartAndIdle.MeasureIdleAsync(build, folder, output), "idle");
        }

        return _failures == 0 ? 0 : 1;
    }

    /// <summary>A part that fails does not take the results of the others with it.</summary>
    private async Task TryAsync(Func<Task> run, params string[] parts)
    {
        try
        {
            await options.RunIfAnyAsync(run, parts);
        }
        catch (Exception failure)
        {
            _failures++;
            var chosen = string.Join(", ", parts.Where(part => options.HasAny(part)));
            await progress.WriteLineAsync($"The measurement of {chosen} failed: {failure}");
        }
    }
}
