using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Backups of real processes are of one instant. SKV_BACKUPS sets how many are taken under faults.</summary>
public sealed class ConsistentBackupTests(ITestOutputHelper output) : IDisposable
{
    private const int Shards = 8;
    private const int Groups = 3;

    /// <summary>It only ends a hang. Each kill can cost a backup its cut, and an abandoned cut keeps one of four places
    /// for 25 s.</summary>
    private static readonly TimeSpan CommandTimeMax = TimeSpan.FromMinutes(5);

    private static readonly Key[] Accounts =
        [.. Enumerable.Range(0, 24).Select(number => Key.FromText($"account-{number}"))];

    /// <summary>They are written one after another with the same number, like an event and a projection's
    /// offset.</summary>
    private static readonly Key[] Chain = [.. Enumerable.Range(0, 6).Select(number => Key.FromText($"chain-{number}"))];

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };
    private long _acknowledged;
    private int _transfers;
    private int _moves;
    private int _kills;

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task Backups_during_transfers_kills_and_moves_restore_to_a_state_that_the_cluster_had()
    {
        var backups = int.Parse(Environment.GetEnvironmentVariable("SKV_BACKUPS") ?? "3", CultureInfo.InvariantCulture);
        await using var nodes = await StartAsync();
        await using var target = await RunningCluster.StartAsync(
            _folder.Sub("target"), FreePorts.Blocks(1), "--nodes", "1", "--shards", "3");
        using var source = new KvClient(new KvClientOptions(nodes.Addresses) { Timeout = TimeSpan.FromSeconds(60) });
        using var restored = new KvClient(new KvClientOptions(target.Addresses));
        Assert.IsType<ManyAnswered>(
            await source.Store.AskAsync(new PutMany([.. Accounts.Concat(Chain).Select(key => Put(key, 0))])));
        using var end = new CancellationTokenSource();
        Func<Task>[] steps =
        [
            .. Enumerable.Repeat(() => TransferAsync(source), 4), () => ExtendChainAsync(source),
            () => MoveAsync(nodes), () => KillAsync(nodes),
        ];
        var load = Task.WhenAll(steps.Select(step => Task.Run(async () =>
        {
            while (!end.IsCancellationRequested)
            {
                await step();
            }
        })));
        var restarts = 0;
        try
        {
            for (var number = 0; number < backups || Volatile.Read(ref _kills) == 0; number++)
            {
                var (backup, before) = (_folder.Sub($"backup-{number}"), Interlocked.Read(ref _acknowledged));
                var began = Stopwatch.StartNew();
                var log = await SkvAsync("backup", "--out", backup, "--address", string.Join(',', nodes.Addresses));
                output.WriteLine($"backup {number} took {began.Elapsed}: {log}");
                restarts += log.Split("starts again").Length - 1;
                await SkvAsync("restore", "--from", backup, "--overwrite", "--address", $"{target.Addresses[0]}");

                Assert.Equal(0, (await ReadAsync(restored, Accounts)).Sum());
                var chain = await ReadAsync(restored, Chain);
                Assert.Equal(chain.OrderDescending(), chain);
                Assert.InRange(chain[^1], Math.Max(before, chain[0] - 1), chain[0]);
                Assert.False(load.IsFaulted, $"{load.Exception}");
            }
        }
        finally
        {
            await end.CancelAsync();
            await load.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await load;
        output.WriteLine(
            $"{backups} backups, {restarts} restarts, {_transfers} transfers, {_moves} moves, {_kills} kills");
        Assert.True(_transfers > backups && _acknowledged > 0, "Nothing was written during the backups.");
    }

    [Fact]
    public async Task Any_node_exports_a_cut_as_it_was_taken_until_the_node_that_keeps_it_restarts()
    {
        await using var nodes = await StartAsync();
        using var client = new KvClient(new KvClientOptions(nodes.Addresses));
        Assert.IsType<ManyAnswered>(
            await client.Store.AskAsync(new PutMany([.. Accounts.Select(key => Put(key, 111_111))])));
        var cut = await TakeCutAsync(nodes[0].Address);
        Assert.IsType<ManyAnswered>(
            await client.Store.AskAsync(new PutMany([.. Accounts.Select(key => Put(key, 222_222))])));

        var text = new StringBuilder();
        foreach (var (place, export) in cut.Index())
        {
            using var head = new HttpRequestMessage(HttpMethod.Head, new Uri(nodes[(place + 1) % 3].Address, export));
            using var kept = await _http.SendAsync(head);
            Assert.Equal(HttpStatusCode.OK, kept.StatusCode);
            text.Append(
                Encoding.Latin1.GetString(await _http.GetByteArrayAsync(new Uri(nodes[place % 3].Address, export))));
        }

        Assert.Equal(Accounts.Length, text.ToString().Split("111111").Length - 1);
        cut = await TakeCutAsync(nodes[1].Address);
        await Task.WhenAll(nodes.All.Select(node => node.KillAsync()));
        nodes.All.ToList().ForEach(node => node.Start());
        await nodes.HaveLeadersAsync();
        using var gone = await _http.GetAsync(new Uri(nodes[0].Address, cut[0]));
        Assert.Equal(HttpStatusCode.Gone, gone.StatusCode);
    }

    private static Put Put(Key key, long number) => new(key, Encoding.UTF8.GetBytes($"{number}"));

    private static async Task<string> SkvAsync(params string[] arguments)
    {
        var (code, printed, errors) = await SkvProcess.RunAsync(CommandTimeMax, arguments);
        Assert.True(code == 0, printed + errors);
        return errors;
    }

    private static async Task<long[]> ReadAsync(KvClient client, Key[] keys) =>
    [
        .. Assert.IsType<ManyAnswered>(await client.Store.AskAsync(new GetMany([.. keys]))).Replies
            .Select(reply => long.Parse(Assert.IsType<Found>(reply).Value.Span, CultureInfo.InvariantCulture)),
    ];

    /// <summary>The hold is long, so that a busy machine does not decide whether a cut succeeds.</summary>
    private Task<TestNodes> StartAsync() => TestNodes.StartAsync(
        _folder.Sub("source"),
        3,
        $"sharded-kv {{ groups = {Groups}, shards = {Shards}, backup.write-hold-max = {Environment.GetEnvironmentVariable("SKV_WRITE_HOLD") ?? "1s"} }}");

    /// <returns>The target of each shard's export.</returns>
    private async Task<string[]> TakeCutAsync(Uri node)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var answer = await _http.PostAsync(new Uri(node, "/v1/cuts"), null);
            if (answer.StatusCode != HttpStatusCode.ServiceUnavailable || attempt == 20)
            {
                var cut = await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
                return [.. cut.GetProperty("shards").EnumerateArray()
                    .Select(shard => $"/v1/shards/{shard.GetProperty("shard")}/export?cut={shard.GetProperty("cut")}")];
            }
        }
    }

    private async Task TransferAsync(KvClient client)
    {
        var (pair, amount) = (Random.Shared.GetItems(Accounts, 2), Random.Shared.Next(1, 1_000));
        var transfer = new Transaction([], [new Increment(pair[0], -amount), new Increment(pair[1], amount)], []);
        Interlocked.Add(ref _transfers, await client.Store.AskAsync(transfer) is TransactionDone ? 1 : 0);
    }

    private async Task ExtendChainAsync(KvClient client)
    {
        foreach (var key in Chain)
        {
            Assert.IsType<Done>(await client.Store.AskAsync(Put(key, _acknowledged + 1)));
        }

        Interlocked.Increment(ref _acknowledged);
    }

    private async Task MoveAsync(TestNodes nodes)
    {
        await Task.Delay(Random.Shared.Next(1_500));
        var (code, _, _) = await SkvProcess.RunAsync(
            CommandTimeMax, "move", $"s{Random.Shared.Next(Shards)}", $"g{1 + Random.Shared.Next(Groups)}", "--wait",
            "--address", string.Join(',', nodes.Addresses));
        _moves += code == 0 ? 1 : 0;
    }

    private async Task KillAsync(TestNodes nodes)
    {
        await Task.Delay(Random.Shared.Next(1_000, 5_000));
        var victim = nodes[Random.Shared.Next(nodes.All.Count)];
        await victim.KillAsync();
        Interlocked.Increment(ref _kills);
        await Task.Delay(Random.Shared.Next(1_000));
        victim.Start();
        await nodes.Status.WaitForAsync(victim.Address, "the node catches up", status =>
            StatusClient.CaughtUp(status, victim.Name));
    }
}
