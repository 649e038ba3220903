using System.Diagnostics;
using ShardedKv.EndToEnd.Benchmarks.Journals;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Collections at three embedded nodes beside PostgreSQL and Marten, each with two standbys.</summary>
internal static class CollectionsPart
{
    /// <summary>Their goals are ratios to PostgreSQL with 1, 32 and 256 callers. Zero stands for none.</summary>
    public static readonly (string Step, string Name, double[] Goals)[] Workloads =
    [
        ("put", "Put a value and change an indexed field", [1.5, 2, 4]),
        ("find", "Find the ten values of one customer", [0.7, 1.5, 2]),
        ("busy", "Find those ten while values are put", [0.7, 1.5, 2]),
        ("range", "The first twenty of a range, descending", [0.7, 1.2, 1.5]),
        ("count", "Count a tenth of the values", [1, 1, 1]),
        ("offset", "A page after a hundredth of the values", [1, 1, 1]),
        ("tag", "A page of a large tag's posts, with the total", [1, 1, 1]),
        ("author", "A page of an author's posts, with the total", [1, 1, 1]),
        ("both", "A page of an author's posts with a tag, with the total", [1, 1, 1]),
        ("feed", "A page of 100 authors' posts, with the total", [1, 1, 1]),
        ("get", "Get by ID", [1, 2, 4]),
        ("transfer", "TransactAsync on two of 10,000 accounts", [1, 1.5, 2]),
        ("ten", "TransactAsync on ten of 10,000 accounts", [0, 0, 0]),
        ("hot", "TransactAsync on two of 8 accounts", [1, 1, 1]),
        ("unique", "Put a value and change a unique field", [0, 1, 0]),
    ];

    public static readonly int[] Callers = [1, 32, 256];

    /// <summary>The only number of callers for the eight accounts.</summary>
    public const int HotCallers = 16;

    private const double GrowthOfCostMax = 1.5;

    // The goals for a million values, in seconds.
    private const double LoadMax = 20;
    private const double BuildMax = 30;

    /// <summary>The matches of these grow with the collection, and so does their cost.</summary>
    private static readonly string[] Growing = ["count", "offset", "tag"];

    /// <summary>The transfers again, at nodes of which each has only half of the groups.</summary>
    public static Task RunSixNodesAsync(PeersOptions options, TestFolder folder, Rounds rounds) =>
        RunAsync(options with { Parts = ["collections-transfer"] }, folder, rounds, nodes: 6);

    public static async Task RunAsync(
        PeersOptions options, TestFolder folder, Rounds rounds, int nodes = JournalNode.Nodes)
    {
        using Started<EmbeddedNodes> ours = [];
        using Started<LoadProcess> peers = [];
        await ours.AddEachAsync(options.Builds, build => EmbeddedNodes.StartAsync(
            build, folder.Sub($"collections-{nodes}-{build.Name}"), "member", nodes, options.OfCollections));
        if (options.HasPeers)
        {
            await peers.AddAsync(
                Goal.PostgresWithStandbys, () => Build.Current.StartAsync(["documents"], options.OfCollections));
        }

        if (options is { HasPeers: true, Marten: { } marten })
        {
            await peers.AddAsync("Marten", () => Build.Current.StartAsync(["marten", marten], options.OfCollections));
        }

        (string Name, LoadProcess Store)[] all =
            [.. ours.Select(one => (one.Name, one.Store.First)), .. peers.Select(one => (one.Name, one.Store))];
        foreach (var values in options.Values)
        {
            var posts = options.HasAny("collections-tag", "collections-author", "collections-both", "collections-feed")
                ? values / DocumentLoad.InvoicesPerPost
                : 0;
            await DoAsync("create", values, 1);
            await DoAsync("fill", values, values, ("Load", LoadMax));
            await DoAsync("post", values, posts);
            await DoAsync("users", values, options.HasAny("collections-unique") ? 1 : 0);
            await DoAsync("analyze", values, 1);
            foreach (var (step, name, _) in Workloads.Where(one => options.HasAny($"collections-{one.Step}")))
            {
                var (operation, title) = (DocumentLoad.OperationOf(step, values), TitleOf(name, values));
                var builds = ours.As((build, cluster) => cluster.As(build, operation));
                await rounds.MeasureAsync(
                    step == "hot" ? [HotCallers] : options.Clients ?? Callers,
                    [new(nodes == JournalNode.Nodes ? title : $"With {nodes} nodes: {title}", builds)],
                    peers.As((peer, one) => one.As(peer, operation)));
                rounds.Findings.AddRange(
                    Growing.Contains(step) ? [] : GrowthOfCosts(rounds.Rows, name, options.Values[0], values));
            }

            await DoAsync("check", values, 1);
            await DoAsync("build", values, options.HasAny("collections-build") ? 1 : 0, ("Build an index", BuildMax));
        }

        async Task DoAsync(string step, int values, int count, (string Name, double Goal)? timed = null)
        {
            foreach (var (name, store) in count > 0 ? all : [])
            {
                var (began, slowest) = (Stopwatch.GetTimestamp(), default(LoadResult));
                for (var done = 0; done < count; done += DocumentLoad.FilledAtOnce)
                {
                    slowest = await store.DoAsync(DocumentLoad.OperationOf(step, values));
                }

                if (timed is var (title, goal))
                {
                    var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
                    var waits = slowest is { SlowestMilliseconds: > 0 }
                        ? $"; a put meanwhile has a p99 of {slowest.P99Milliseconds:0} ms, and takes "
                            + $"{slowest.SlowestMilliseconds:0} at most"
                        : "";
                    await rounds.Progress.WriteLineAsync($"{TitleOf(title, values)}, {name}: {seconds:0.0} s{waits}");
                    rounds.Findings.Add(
                        new($"{TitleOf(title, values)}, {name}: seconds", [seconds], goal * Math.Max(1, values / 1e6)));
                }
            }
        }
    }

    private static string TitleOf(string workload, int values) => $"{workload}, {values:n0} values";

    /// <summary>One finding for each number of callers.</summary>
    private static IEnumerable<Finding> GrowthOfCosts(List<Row> rows, string workload, int fewest, int values)
    {
        return RowsWith(values).Where(_ => values > fewest).Zip(RowsWith(fewest), (large, small) => new Finding(
            $"{large.Workload}, {large.Callers} callers: processor time, times that with {fewest:n0}",
            [.. BuildsIn(large).Zip(BuildsIn(small), (more, fewer) => more.Microseconds / fewer.Microseconds)],
            GrowthOfCostMax));

        // The last row for a number of callers is that of the earlier build, if one runs.
        IEnumerable<Row> RowsWith(int size) => rows.Where(row => row.Workload == TitleOf(workload, size))
            .GroupBy(row => row.Callers, (_, ofCallers) => ofCallers.Last());

        static Outcome[] BuildsIn(Row row) =>
            row is { IsWithPeer: false, Other: { } earlier } ? [row.Ours, earlier] : [row.Ours];
    }
}
