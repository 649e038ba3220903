using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Projections at three embedded nodes, beside their own writers and Marten with two standbys.</summary>
internal static class ModelsPart
{
    public const string Indexes = "Project into a collection with two indexes";
    public const string Unique = "Project into a collection with a unique index";
    public const string Writers = "Persist by the writers";
    public const string Marten = "Marten";

    private const double WaitMillisecondsMax = 5;
    private const double RebuildSecondsMax = 10;

    /// <summary>The hidden model is deleted after the rebuild's end, and that counts too.</summary>
    private static readonly TimeSpan QuietInterval = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(PeersOptions options, TestFolder folder, Rounds rounds)
    {
        using var nodes = await EmbeddedNodes.StartAsync(Build.Current, folder.Sub("models"));
        using Started<LoadProcess> peers = [];
        if (options is { HasPeers: true, Marten: { } marten } && options.HasAny("models-indexes", "models-unique"))
        {
            await peers.AddAsync(Marten, () => Build.Current.StartAsync(["marten", marten]));
        }

        await Task.WhenAll(peers.Select(one => one.Store).Append(nodes.First).Select(one => one.DoAsync("models-fill")));
        var writers = nodes.As(Writers, "models-persist");
        foreach (var (step, name) in new[] { ("models-indexes", Indexes), ("models-unique", Unique) })
        {
            await (!options.HasAny(step) ? Task.CompletedTask : rounds.MeasureAsync(
                [ModelWork.Writers],
                [new(name, [nodes.As(Build.Current.Name, step)])],
                [writers, .. peers.As((peer, one) => one.As(peer, step))]));
        }

        if (options.HasAny("models-wait"))
        {
            // The first rounds warm up the way of a single event.
            List<LoadResult> waits = [];
            while (waits.Count < 2 * options.Rounds)
            {
                waits.Add(await nodes.First.DoAsync("models-wait"));
            }

            var medians = waits[options.Rounds..].Select(one => one.MedianMilliseconds).Order().ToList();
            rounds.Findings.Add(new(
                "From Persist to the end of a wait for it: median, ms", [medians[medians.Count / 2]], WaitMillisecondsMax));
        }

        if (options.HasAny("models-rebuild"))
        {
            await nodes.First.DoAsync("models-large");
            var (before, began) = (await QuietAsync(writers), Stopwatch.GetTimestamp());
            await nodes.First.DoAsync("models-rebuild");
            var title = $"Rebuild {ModelWork.Rebuilt:n0} values";
            rounds.Findings.Add(new($"{title}: seconds", [Stopwatch.GetElapsedTime(began).TotalSeconds]));
            rounds.Findings.Add(
                new($"{title}: processor time, s", [await QuietAsync(writers) - before], RebuildSecondsMax));
        }
    }

    /// <returns>The seconds of processor time that all nodes have used, once they take less than half a core.</returns>
    private static async Task<double> QuietAsync(Contender nodes)
    {
        for (var earlier = double.MinValue; ; await Task.Delay(QuietInterval))
        {
            var now = (await nodes.CostsAsync()).Microseconds / 1e6;
            if (now - earlier < QuietInterval.TotalSeconds / 2)
            {
                return earlier;
            }

            earlier = now;
        }
    }
}
