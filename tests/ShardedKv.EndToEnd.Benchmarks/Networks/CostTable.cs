using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using static ShardedKv.EndToEnd.Benchmarks.Networks.DistantCluster;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Measures what one client waits for each operation, here and in etcd, on the same links.</summary>
/// <remarks>The cost in round trips is the slope between the shortest and the longest round trip. That leaves out
/// the time of processors and disks.</remarks>
internal static class CostTable
{
    private const int WarmupPasses = 20;
    private const int Passes = 5;

    /// <summary>Nodes take up to this long to notice that their links have become slower, and to commit in parallel.
    /// </summary>
    private static readonly TimeSpan AdaptTime = TimeSpan.FromMinutes(1);

    private static readonly string[] Columns = ["Leader here", "Leader elsewhere", "etcd's leader", "etcd's follower"];

    public static async Task RunAsync(DistantCluster cluster, TextWriter output)
    {
        using var etcd = new EtcdMembers(cluster.Nodes.Length, cluster.Stop);
        await etcd.StartAsync(cluster.Folder);
        var status = await cluster.SettleAsync();
        var operations = OperationsOf(cluster, status);
        foreach (var key in Enumerable.Range(0, 20).Select(number => $"listed/{number}"))
        {
            await cluster.AskAsync(cluster.Nodes[0], PutOf(key));
            await etcd.AskAsync(1, EtcdMembers.Put(key));
        }

        await MeasureAsync(cluster, etcd, operations, WarmupPasses);
        var times = new List<ILookup<(string, int), double>>();
        foreach (var roundTrip in RoundTrips)
        {
            await cluster.DelayAsync(roundTrip);
            await Task.Delay(roundTrip == RoundTrips[1] ? AdaptTime : TimeSpan.Zero, cluster.Stop);
            times.Add(await MeasureAsync(cluster, etcd, operations, Passes));
        }

        await PrintAsync("Round trips for each request:", cell =>
            $"{(Median(times[^1][cell]) - Median(times[0][cell])) / (RoundTrips[^1] - RoundTrips[0]):0.0}");
        await PrintAsync($"Median milliseconds at round trips of {string.Join(" / ", RoundTrips)} ms:", cell =>
            string.Join(" / ", times.Select(time => $"{Median(time[cell]):0}")));

        Task PrintAsync(string title, Func<(string, int), string> text)
        {
            var rows = operations.Select(row =>
                $"| {row.Name} | {string.Join(" | ", Columns.Select((_, column) => text((row.Name, column))))} |");
            var head = $"| Request | {string.Join(" | ", Columns)} |\n|---|---|---|---|---|";
            return output.WriteLineAsync($"\n{title}\n\n{head}\n{string.Join('\n', rows)}\n");
        }
    }

    /// <summary>Measures only the requests for two shards, and over shorter links, which takes less time.
    /// </summary>
    /// <param name="etcd">Its members run already. Null leaves etcd out.</param>
    /// <returns>Round trips, by the operation's name and then in the order of the columns.</returns>
    public static async Task<Dictionary<string, double[]>> OfTransactionsAsync(
        DistantCluster cluster, EtcdMembers? etcd)
    {
        const int Near = 5, Far = 55;
        Operation[] operations = [.. OperationsOf(cluster, await cluster.SettleAsync())
            .Where(operation => operation.Name.Contains(" in two ", StringComparison.Ordinal))];
        await MeasureAsync(cluster, etcd, operations, WarmupPasses);
        await cluster.DelayAsync(Near);
        await Task.Delay(AdaptTime, cluster.Stop);
        var near = await MeasureAsync(cluster, etcd, operations, Passes);
        await cluster.DelayAsync(Far);
        var far = await MeasureAsync(cluster, etcd, operations, Passes);
        await cluster.Delays.ClearAsync();
        return operations.ToDictionary(row => row.Name, row => Columns.Select((_, column) =>
            (Median(far[(row.Name, column)]) - Median(near[(row.Name, column)])) / (Far - Near)).ToArray());
    }

    /// <summary>Each operation has keys of its own, so that it does not wait for the end of an earlier one.</summary>
    private static Operation[] OperationsOf(DistantCluster cluster, ClusterStatus status)
    {
        var (shard, otherGroup) = cluster.DistantMove(status);
        var first = PrefixOf(shard);
        var sibling = PrefixOf(status.Shards.Last(row => row.Group == shard.Group));
        var distant = PrefixOf(status.Shards.First(row => row.Group == otherGroup));
        return
        [
            new("Put", _ => PutOf($"{first}put"), _ => EtcdMembers.Put("put")),
            new("Get", _ => new Get(Key.FromText($"{first}put")), _ => EtcdMembers.Get("put")),
            new("Lock acquire",
                name => new AcquireLock(Key.FromText(first + name), LockHolder.New(), TimeSpan.FromSeconds(5)),
                EtcdMembers.Lock),
            Writing("Transaction in one shard", first),
            Writing("Transaction in two shards of one group", sibling),
            Writing("Transaction in two groups", distant),
            Writing("Transaction in two groups, outcome only", distant, outcomeOnly: true),
            new("Get of two keys in two groups",
                _ => new GetMany([Key.FromText($"{first}put"), Key.FromText($"{distant}put")]),
                _ => EtcdMembers.Transaction(writes: false, "put", "listed/0")),
            new("First ten keys of a prefix",
                _ => new Scan(KeyRange.Prefix("listed/")) { Limit = 10 }, _ => EtcdMembers.FirstTen("listed/")),
        ];

        Operation Writing(string title, string second, bool outcomeOnly = false) => new(
            title,
            name => new Transaction([], [PutOf($"{first}{name}-1"), PutOf($"{second}{name}-2")], [])
            {
                OutcomeOnly = outcomeOnly,
            },
            name => EtcdMembers.Transaction(writes: true, $"{name}-1", $"{name}-2"));
    }

    /// <returns>Milliseconds, by the operation's name and the column.</returns>
    private static async Task<ILookup<(string, int), double>> MeasureAsync(
        DistantCluster cluster, EtcdMembers? etcd, Operation[] operations, int passes)
    {
        // "Here" leads the first key's group. "Elsewhere" leads none of the operation's keys, if there is such a node.
        var status = await cluster.Operator.StatusAsync();
        var (shard, otherGroup) = cluster.DistantMove(status);
        var here = cluster.LeaderOf(status, shard.Group);
        var elsewhere = cluster.Nodes.First(node => node != here && node != cluster.LeaderOf(status, otherGroup));
        var leader = etcd is null ? 0 : await etcd.LeaderAsync();
        int[] asked = [here.Number, elsewhere.Number, leader, 1 + (leader % cluster.Nodes.Length)];
        var times = new List<((string, int) Cell, double Time)>();
        for (var pass = 0; pass < passes; pass++)
        {
            // The stores take turns, and the one that goes first changes with the pass.
            int[] columns = etcd is null ? [0, 1] : pass % 2 == 0 ? [0, 2, 1, 3] : [2, 0, 3, 1];
            foreach (var (operation, column) in operations.SelectMany(row => columns.Select(column => (row, column))))
            {
                var (name, since) = ($"{Guid.NewGuid():n}", Stopwatch.StartNew());
                if (column >= 2)
                {
                    await etcd!.AskAsync(asked[column], operation.Etcd(name));
                }
                else if (await cluster.AskAsync(cluster.Nodes[asked[column] - 1], operation.Request(name))
                    is var reply && reply is OutcomeUnknown or Rejected or TransactionRefused or { MaySendAgain: true })
                {
                    cluster.Story.DidNotHold($"'{operation.Name}' failed without a fault: {reply}");
                }

                times.Add(((operation.Name, column), since.Elapsed.TotalMilliseconds));
            }
        }

        var after = await cluster.Operator.StatusAsync();
        if (Leaders(after) != Leaders(status) || (etcd is not null && await etcd.LeaderAsync() != leader))
        {
            cluster.Story.Say($"A leader changed, so columns may be mixed up: {Leaders(status)}; {Leaders(after)}");
        }

        return times.ToLookup(time => time.Cell, time => time.Time);
    }

    /// <summary>Its requests are made from a name that was never used.</summary>
    private sealed record Operation(string Name, Func<string, KvRequest> Request, Func<string, (string, byte[])> Etcd);
}
