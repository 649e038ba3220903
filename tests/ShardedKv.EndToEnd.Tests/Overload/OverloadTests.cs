using System.Collections.Concurrent;
using System.Diagnostics;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests.Overload;

/// <summary>Clients that are too many, too slow, stalled or gone, and ten times the load that a cluster can take.
/// </summary>
/// <remarks>They load every core on purpose. Other work beside them can stop a leader for an election timeout.</remarks>
[Collection(Alone.Name)]
public sealed class OverloadTests : IClassFixture<ScarceCluster>
{
    private const int Mebibyte = ScarceCluster.Mebibyte;

    private static readonly TimeSpan Time = ScarceCluster.LoadTime;
    private static readonly TimeSpan CapacityTime = Time > TimeSpan.FromSeconds(10) ? Time / 6 : Time / 3;

    private readonly ScarceCluster _cluster;
    private readonly ITestOutputHelper _output;

    public OverloadTests(ScarceCluster cluster, ITestOutputHelper output) => (_cluster, _output) = (cluster, output);

    [SkippableTheory]
    [InlineData(Misbehaviour.TooMany, 1_800)]
    [InlineData(Misbehaviour.Idle, 1_200)]
    [InlineData(Misbehaviour.SlowUploads, 1_800)]
    [InlineData(Misbehaviour.StalledUploads, 700)]
    [InlineData(Misbehaviour.StalledDownloads, 700)]
    [InlineData(Misbehaviour.StalledWatchers, 700)]
    [InlineData(Misbehaviour.Gone, 700)]
    public Task A_node_serves_others_beside_bad_clients(Misbehaviour how, int count) =>
        WithstandsAsync(() => _cluster.StandAlone, async node =>
        {
            await using var bad = new BadClients(node.Address, how, count);
            _output.WriteLine(await GoodClients.AreServedAsync(node.Address, Time));
        });

    [SkippableFact]
    public Task An_application_serves_others_beside_bad_clients() => WithstandsAsync(() => _cluster.Embedded, async node =>
    {
        await using var uploads = new BadClients(node.Address, Misbehaviour.StalledUploads, 140);
        await using var downloads = new BadClients(node.Address, Misbehaviour.StalledDownloads, 140);
        await using var watchers = new BadClients(node.Address, Misbehaviour.StalledWatchers, 40);
        await using var gone = new BadClients(node.Address, Misbehaviour.Gone, 20);
        _output.WriteLine(await GoodClients.AreServedAsync(node.Address, Time));
    });

    [SkippableFact]
    public Task Small_embedded_requests_for_large_values_do_not_exhaust_the_memory() =>
        WithstandsAsync(() => _cluster.Embedded, async node =>
        {
            var flood = _cluster.FloodAsync(node, "mixed", 0, rate: 2_000, Time / 2);
            _output.WriteLine(await GoodClients.AreServedAsync(_cluster.StandAlone.Address, Time));
            Report(await flood);
            Assert.Contains("Found", await flood);
        });

    [SkippableFact]
    public Task Watchers_that_have_vanished_are_disconnected() => WithstandsAsync(() => _cluster.StandAlone, async node =>
    {
        const string disconnected = "shardedkv_http_disconnected_total";
        const int watchers = 100;
        var before = await _cluster.MetricAsync(node, disconnected);
        var watch = Stopwatch.StartNew();

        await using var gone = new BadClients(node.Address, Misbehaviour.GoneWatchers, watchers);
        while (await _cluster.MetricAsync(node, disconnected) < before + watchers)
        {
            Assert.True(watch.Elapsed < TimeSpan.FromSeconds(25), "The watchers are still connected.");
            await GoodClients.AreServedAsync(node.Address, TimeSpan.FromMilliseconds(300));
        }

        _output.WriteLine($"all were disconnected after {watch.Elapsed.TotalSeconds:0.0} s");
    });

    [SkippableFact]
    public Task Watchers_that_are_far_behind_hold_up_nobody() => WithstandsAsync(() => _cluster.StandAlone, async node =>
    {
        using var client = new KvClient(new KvClientOptions([node.Address]));
        var begun = (Watched)await client.Store.AskAsync(new Watch(KeyRange.All));
        await _cluster.FloodAsync(_cluster.Embedded, "put", 60_000, rate: 0, TimeSpan.FromSeconds(1));

        await using var behind = new BadClients(node.Address, Misbehaviour.FarBehind, 150, begun.Next.ToText());
        _output.WriteLine(await GoodClients.AreServedAsync(node.Address, Time));
    });

    [SkippableFact]
    public Task Requests_with_thousands_of_keys_cause_no_election() => WithstandsAsync(() => _cluster.StandAlone, async node =>
    {
        var flood = _cluster.FloodAsync(_cluster.Embedded, "put-many", 1, rate: 40, Time / 4);
        _output.WriteLine(await GoodClients.AreServedAsync(node.Address, Time));
        Report(await flood);
        Assert.Contains("ManyAnswered", await flood);
    });

    [SkippableFact]
    public Task Batches_that_rewrite_large_values_exhaust_no_replica() => WithstandsAsync(() => _cluster.StandAlone, async node =>
    {
        using var client = new KvClient(new KvClientOptions([node.Address]));
        var keys = Enumerable.Range(0, ScarceCluster.RewrittenKeys).Select(key => Key.FromText($"{{rewritten}}/{key}")).ToArray();
        var value = new byte[Mebibyte - 1_000];
        await Parallel.ForEachAsync(keys, async (key, cancellation) =>
            Assert.IsType<Done>(await client.Store.AskAsync(new Put(key, value), null, cancellation)));
        var batch = new Batch([.. keys.Select(key => new Append(key, new byte[1]))]);

        var replies = await WithShortLocksAsync(
            node, () => Task.WhenAll(Enumerable.Range(0, 3).Select(_ => client.Store.AskAsync(batch))));

        Assert.All(replies, reply => Assert.True(reply is BatchDone or Busy, $"{reply}"));
        Assert.Contains(replies, reply => reply is BatchDone { Replies: [Done, .., Rejected] });
    });

    [SkippableFact]
    public Task A_client_node_that_stops_reading_holds_up_nobody() => WithstandsAsync(() => _cluster.StandAlone, async node =>
    {
        var flood = _cluster.FloodAsync(_cluster.Client, "get", 0, rate: 4_000, TimeSpan.FromSeconds(1));
        await Task.Delay(TimeSpan.FromMilliseconds(500));
        Signals.Send(_cluster.Client.ProcessId, Signals.Stop);
        try
        {
            _output.WriteLine(await GoodClients.AreServedAsync(node.Address, Time));
        }
        finally
        {
            Signals.Send(_cluster.Client.ProcessId, Signals.Continue);
        }

        Report(await flood);
    });

    [SkippableFact]
    public Task Ten_times_the_load_from_a_client_node_is_answered_busy() => WithstandsAsync(() => _cluster.StandAlone, async node =>
    {
        const int bytes = 32 * 1024;
        var capacity = (await _cluster.FloodAsync(_cluster.Client, "put", bytes, 0, CapacityTime))["Done"] / CapacityTime.TotalSeconds;

        var replies = await WithShortLocksAsync(node, () =>
            WithFlatMemoryAsync(_cluster.FloodAsync(_cluster.Client, "put", bytes, (int)(10 * capacity), Time)));

        Report(replies, capacity);
        Assert.Contains("Busy", replies);
        Assert.Contains("Done", replies);
    });

    [SkippableFact]
    public Task Ten_times_the_load_over_http_is_answered_busy() => WithstandsAsync(() => _cluster.StandAlone, async node =>
    {
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(30));
        var (value, sent) = (new byte[Mebibyte], 0);
        var replies = new ConcurrentDictionary<string, int>();
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (watch.Elapsed < CapacityTime)
            {
                await PutAsync();
            }
        }));
        var capacity = replies["204"] / watch.Elapsed.TotalSeconds;
        replies.Clear();

        await WithShortLocksAsync(node, () => WithFlatMemoryAsync(FloodAsync()));

        Report(replies, capacity);
        Assert.Contains("503", replies);
        Assert.Contains("204", replies);

        async Task<int> FloodAsync()
        {
            List<Task> puts = [];
            for (watch.Restart(); watch.Elapsed < Time; await Task.Delay(TimeSpan.FromMilliseconds(5)))
            {
                while (puts.Count < 10 * capacity * watch.Elapsed.TotalSeconds && watch.Elapsed < Time)
                {
                    puts.Add(PutAsync());
                }
            }

            await Task.WhenAll(puts);
            return puts.Count;
        }

        async Task PutAsync()
        {
            string reply;
            try
            {
                using var content = new ByteArrayContent(value);
                var key = Interlocked.Increment(ref sent) % 64;
                using var answer = await http.PutAsync(new Uri(node.Address, $"/v1/kv/flood/{key}"), content);
                reply = $"{(int)answer.StatusCode}";
            }
            catch (Exception lost) when (lost is HttpRequestException or TaskCanceledException)
            {
                reply = "no answer";
            }

            replies.AddOrUpdate(reply, 1, (_, count) => count + 1);
        }
    });

    /// <summary>No crash and no election, and afterwards nothing is held and the node is as fast as before.</summary>
    private async Task WithstandsAsync(Func<TestNode> target, Func<TestNode, Task> load)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "the limits and the vanishing clients need Linux");
        var node = target();
        var terms = await _cluster.TermsAsync();
        var speed = await GoodClients.UsualSpeedAsync(node.Address);

        var failure = await Record.ExceptionAsync(() => load(node));

        _output.WriteLine($"resident MiB: {string.Join(", ", _cluster.All.Select(ScarceCluster.ResidentMebibytes))}");
        _output.WriteLine($"{failure}");
        await _cluster.StayedUpAsync(terms);
        Assert.True(failure is null, failure?.Message);
        _output.WriteLine(await GoodClients.AreFastAgainAsync(node.Address, speed));
        await _cluster.HasLetGoAsync();
    }

    private async Task<T> WithShortLocksAsync<T>(TestNode node, Func<Task<T>> load)
    {
        Task<T> running = null!;
        _output.WriteLine(await LockHolders.KeepTheirLocksAsync(node.Address, () => running = load()));
        return await running;
    }

    /// <summary>In a run that is long enough to tell, no heap is much larger in the last third than in the second.</summary>
    /// <remarks>Garbage makes a heap swing between what is live and twice that or more, so medians are compared.
    /// In the first third, logs and memtables still grow from empty to their share of the budget.</remarks>
    private async Task<T> WithFlatMemoryAsync<T>(Task<T> load)
    {
        List<long[]> samples = [];
        var watch = Stopwatch.StartNew();
        while (ScarceCluster.IsLongRun && watch.Elapsed < Time && !load.IsCompleted)
        {
            await Task.Delay(Time / 120);
            samples.Add(await Task.WhenAll(_cluster.All.Select(_cluster.HeapMebibytesAsync)));
        }

        foreach (var (place, node) in _cluster.All.Index().Where(_ => samples.Count > 0))
        {
            long[] thirds = [.. samples.Select(sample => sample[place]).Chunk((samples.Count + 2) / 3).Select(Median)];
            _output.WriteLine($"{node.Name}, median heap in MiB in each third: {string.Join(' ', thirds)}");
            Assert.True(thirds[^1] <= (1.3 * thirds[1]) + 32, $"{node.Name} keeps growing");
        }

        return await load;

        static long Median(long[] values) => values.Order().ElementAt(values.Length / 2);
    }

    private void Report(IReadOnlyDictionary<string, int> replies, double? capacity = null)
    {
        _output.WriteLine(string.Join(", ", replies.Select(reply => $"{reply.Key}: {reply.Value}")));
        if (capacity is not null)
        {
            _output.WriteLine($"{replies.Values.Sum() / Time.TotalSeconds:0} requests a second at a capacity of {capacity:0}");
        }
    }
}
