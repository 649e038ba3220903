using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using static ShardedKv.EndToEnd.Benchmarks.Networks.DistantCluster;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>A read-only node in a distant site, and what a client in that site can measure of it.</summary>
internal sealed class ReadOnlyNode : IDisposable
{
    /// <summary>Between the node and the voters, in milliseconds.</summary>
    public const int RoundTrip = 100;

    private const int PollMilliseconds = 2;
    private const int WarmUpReadsMax = 200;
    private const int ReadsMax = 1_000;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ReadTimeMax = TimeSpan.FromSeconds(2);

    private readonly DistantCluster _cluster;
    private readonly ShardRow[] _shardOfEachGroup;
    private readonly KvClient _client;
    private readonly KvClient _voterClient;

    /// <summary>Polls without <see cref="KvClient"/>, whose pauses between retries would count as lag.</summary>
    private readonly HttpClient _http = NodeHttp.Client(WaitMax);

    /// <summary>Makes the node's network namespace, but does not start the node.</summary>
    public ReadOnlyNode(DistantCluster cluster, ClusterShape voters, ClusterStatus status)
    {
        var (number, shape) = (voters.Nodes + 1, voters with { Settings = _ => "sharded-kv.node.read-only = on" });
        TestNetwork.Add(number);
        Node = new BankNode(number, cluster.Folder, cluster.Story, shape);
        (_cluster, _client, _voterClient) = (cluster, ClientOf(Node), ClientOf(cluster.Nodes[0]));
        _shardOfEachGroup = [.. status.Shards.DistinctBy(shard => shard.Group)];
    }

    public BankNode Node { get; }

    /// <summary>Starts the node with an empty disk, and waits until it has a copy of every data group.</summary>
    public async Task JoinAsync()
    {
        var time = await CatchUpAsync(Node.Start);
        await Node.IsReadyAsync(_cluster.Stop).WaitAsync(WaitMax, _cluster.Stop);
        _cluster.Story.Say($"{Node} started with an empty disk, and had the data after {time.TotalSeconds:0.0} s.");
        var replicas = (await _cluster.Operator.StatusAsync()).Groups.SelectMany(group => group.Replicas);
        if (replicas.Any(replica => replica.Node == $"{Node}" && replica.Role is "leader" or "follower"))
        {
            throw new InvalidOperationException($"{Node} has become a voter.");
        }
    }

    /// <summary>Drains the node after it was killed, and empties its disk, so that it can join again.</summary>
    public async Task RemoveAsync()
    {
        await _cluster.Operator.ChangeAsync("drain", $"{Node}");
        await Node.StopAsync().WaitAsync(_cluster.Stop);
        Directory.Delete(Node.DataDirectory, recursive: true);
        await _cluster.Operator.WaitForAsync(
            $"the voters have forgotten {Node}", status => status.Nodes.All(row => row.Name != $"{Node}"));
    }

    /// <summary>Writes to every data group, brings the node back, and waits until it serves those writes.</summary>
    /// <returns>The time from the call of <paramref name="bringBack"/>.</returns>
    public async Task<TimeSpan> CatchUpAsync(Action bringBack)
    {
        var keys = await Task.WhenAll(_shardOfEachGroup.Select(PutNewKeyAsync));
        var since = Stopwatch.StartNew();
        bringBack();

        // Frequent polls would take the processor from a node that is starting.
        await Task.WhenAll(keys.Select(key => WaitForKeyAsync(key, pollMilliseconds: 25)));
        return since.Elapsed;
    }

    /// <summary>Measures the time from a put's acknowledgement until an eventual read on the node returns it.
    /// </summary>
    public async Task<Latency> MeasureLagAsync(TimeSpan time)
    {
        var (whole, lags) = (Stopwatch.StartNew(), new List<double>());
        while (whole.Elapsed < time)
        {
            var key = await PutNewKeyAsync(_shardOfEachGroup[lags.Count % _shardOfEachGroup.Length]);
            var since = Stopwatch.StartNew();
            await WaitForKeyAsync(key, PollMilliseconds);
            lags.Add(since.Elapsed.TotalMilliseconds);
        }

        return Latency.Of(lags);
    }

    /// <summary>Prints the latency of each read tier, for one client that sends one read at a time.</summary>
    public async Task MeasureReadsAsync()
    {
        const string Name = "read";
        var session = ReadTier.Session(SessionToken.Empty);
        var token = await PutAsync(Name);
        await WaitForKeyAsync(Name, PollMilliseconds);
        await ReportAsync("Eventual reads", () => ReadAsync(ReadTier.Eventual));
        await ReportAsync("Reads bounded to 1 s", () => ReadAsync(ReadTier.Bounded(TimeSpan.FromSeconds(1))));
        await ReportAsync("Session reads of an old write", () => ReadAsync(session, token));
        await ReportAsync("Session reads of a new write", async () => await ReadAsync(session, await PutAsync(Name)));
        await ReportAsync("Linearizable reads", () => ReadAsync(ReadTier.Linearizable));

        async Task<double> ReadAsync(ReadTier tier, string? seen = null)
        {
            var (get, since) = (new Get(Key.FromText(Name)) { Tier = tier }, Stopwatch.StartNew());
            var answer = await _client.AskAsync(get, new AskOptions { SessionToken = seen }, _cluster.Stop);
            return answer.Reply is Found
                ? since.Elapsed.TotalMilliseconds
                : throw new InvalidOperationException($"A read of the tier {tier} at {Node} failed: {answer.Reply}");
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _client.Dispose();
        _voterClient.Dispose();
        Node.Dispose();
    }

    private static async Task<Latency> SampleAsync(Func<Task<double>> read, int countMax, TimeSpan timeMax)
    {
        var (since, times) = (Stopwatch.StartNew(), new List<double>());
        while (times.Count < countMax && since.Elapsed < timeMax)
        {
            times.Add(await read());
        }

        return Latency.Of(times);
    }

    private async Task ReportAsync(string title, Func<Task<double>> read)
    {
        await SampleAsync(read, WarmUpReadsMax, ReadTimeMax / 4);
        _cluster.Story.Say($"{title} at {Node}: {await SampleAsync(read, ReadsMax, ReadTimeMax)}");
    }

    private async Task<string> PutNewKeyAsync(ShardRow shard)
    {
        var key = ShardKeys.Of($"{Guid.NewGuid():n}", shard).First();
        await PutAsync(key);
        return key;
    }

    /// <returns>The session token of the write.</returns>
    private async Task<string> PutAsync(string key)
    {
        var answer = await _voterClient.AskAsync(PutOf(key), cancellation: _cluster.Stop);
        return answer is { Reply: Done, SessionToken: { } token }
            ? token
            : throw new InvalidOperationException($"A put at {_cluster.Nodes[0]} failed: {answer}");
    }

    private async Task WaitForKeyAsync(string key, int pollMilliseconds)
    {
        var since = Stopwatch.StartNew();
        while (!await HasAsync(key))
        {
            if (since.Elapsed > WaitMax)
            {
                throw new TimeoutException($"{Node} did not serve a write itself within {WaitMax.TotalSeconds:0} s.");
            }

            await Task.Delay(pollMilliseconds, _cluster.Stop);
        }
    }

    /// <summary>A node without a copy may pass the read on to a voter. That takes a round trip, so only a faster
    /// answer proves that the node has the key.</summary>
    private async Task<bool> HasAsync(string key)
    {
        try
        {
            var (address, since) = (new Uri(Node.Address, $"/v1/kv/{key}?read=eventual"), Stopwatch.StartNew());
            using var answer = await _http.GetAsync(address, _cluster.Stop);
            return answer.IsSuccessStatusCode && since.ElapsedMilliseconds < RoundTrip;
        }
        catch (HttpRequestException)
        {
            // The node does not listen yet.
            return false;
        }
    }
}
