using System.Globalization;
using System.Text.Json.Nodes;
using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;

namespace ShardedKv.Compatibility.Tests;

/// <summary>A release's cluster that was killed at work opens whole, also without one or two of its nodes.</summary>
/// <remarks>n1 and n2 must replay their logs, whereas n3 has stored what the release itself made of the same entries.
/// So equal hashes show that these entries still mean the same.</remarks>
[Trait("Category", "Long")]
public sealed class StoredInterruptionTests : IAsyncLifetime, IDisposable
{
    /// <summary>write-interrupted-fixture.sh increments this many keys in each transaction.</summary>
    private const int KeysOfATransaction = 6;

    private static readonly string Root = Path.Combine(AppContext.BaseDirectory, "Interruptions");

    /// <summary>The kinds of entries that each release's fixture has in addition to those of the one before.</summary>
    private static readonly (string Fixture, string Kinds)[] NewKinds =
    [
        ("killed-3f9f86b", """
            Noop Membership Configuration Restore Put Append Delete CompareAndSet PutHash RequestId
            Stage Install Collect Collected InitializeMeta RegisterNode AcquireEpoch FormGroup DissolveGroup
            PlanConfiguration PutConfiguration Join Leave Move Drain FinishOperation PlaceReplica RemoveReplica
            """),
        ("killed-d557741", """
            CompareAndDelete Increment Expire ExpiringPut RemoveExpired Batch KeepChanges WriteNumber LargeValuePart
            Prepare Commit Resolve Acknowledge QueryOutcome AcquireLock TryLock RenewLock ReleaseLock FencedWrite
            """),
        ("killed-796674c", "GetAndDelete Overwrite DeleteKeys RevokeLock BreakLock ReplaceAccess"),
        ("killed-779c931", "ParallelCommit Cancel"),
        ("killed-2f52d4b", "SweepIndexRows"),
    ];

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly List<RunningNode> _nodes = [];

    public static TheoryData<string> Fixtures => new(NewKinds.Select(release => release.Fixture));

    private Uri[] Addresses => [.. _nodes.Select(node => node.Address)];

    [Theory, MemberData(nameof(Fixtures))]
    public async Task The_files_have_unapplied_entries_a_prepared_transaction_and_a_half_moved_shard(string fixture)
    {
        await UnpackAsync(fixture);
        var first = await StoppedReplica.AllInAsync(_folder.Sub("n1"));
        var second = await StoppedReplica.AllInAsync(_folder.Sub("n2"));
        var third = await StoppedReplica.AllInAsync(_folder.Sub("n3"));
        var kinds = NewKinds.Take(Array.FindIndex(NewKinds, release => release.Fixture == fixture) + 1)
            .SelectMany(release => release.Kinds.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
            .ToList();
        if (fixture == "killed-779c931")
        {
            // No other release sends a transaction in this form.
            kinds.Add("ConditionalPuts");
        }

        var unapplied = first.Concat(second).SelectMany(replica => replica.UnappliedKinds());
        Differences.AreNone([.. kinds.Except(unapplied).Select(kind => $"No unapplied entry has {kind}.")]);
        Assert.Contains(second, replica => replica is { Group: > 0, Applied: > 0 } && replica.UnappliedKinds().Any());
        Assert.All(third, replica => Assert.Empty(replica.UnappliedKinds().Except(["Noop", "Stage", "AcquireEpoch"])));
        Assert.All([first, second], node =>
        {
            Assert.Equal(kinds.Contains("Prepare"), node.Any(replica => replica.PreparedParts() > 0));
            Assert.Equal([0], node.Single(replica => replica.Group == TargetGroupOf(fixture)).HalfMovedShards());
        });
    }

    [Theory, MemberData(nameof(Fixtures))]
    public Task All_nodes_finish_what_was_interrupted_and_have_equal_hashes(string fixture) =>
        FinishesAsync(fixture, 1, 2, 3);

    [Theory, MemberData(nameof(Fixtures))]
    public Task Two_nodes_do_so_without_the_third_though_one_of_them_is_behind(string fixture) =>
        FinishesAsync(fixture, 1, 3);

    [Theory, MemberData(nameof(Fixtures))]
    public async Task One_node_serves_everything_after_a_recovery(string fixture)
    {
        await StartAsync(fixture, 2);

        // A recovery is refused until the node has started, and has missed the others for long enough.
        await UntilAsync("a plan for the recovery", async () =>
        {
            using var plan = await _http.GetAsync(new Uri(Addresses[0], "/v1/recovery-plan"));
            return plan.IsSuccessStatusCode ? null : await plan.Content.ReadAsStringAsync();
        });
        var recovered = await SkvProcess.RunAsync(
            TimeSpan.FromMinutes(2), "recover", "--yes", "--address", Addresses[0].ToString());

        Assert.True(recovered.Code == 0, recovered.Error + recovered.Output);
        await ServesEverythingAsync(fixture);
        await StopWithEqualHashesAsync(2);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }

    private static int TargetGroupOf(string fixture) =>
        int.Parse(File.ReadAllText(Path.Combine(Root, fixture, "target-group")), CultureInfo.InvariantCulture);

    /// <param name="objection">Says why the wait must go on, or returns null.</param>
    private static async Task UntilAsync(string what, Func<Task<string?>> objection)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        string? last;
        do
        {
            await timer.WaitForNextTickAsync();
            try
            {
                last = await objection();
            }
            catch (HttpRequestException failure)
            {
                last = failure.Message;
            }
        }
        while (last is not null && !patience.IsCancellationRequested);

        Assert.True(last is null, $"Waited in vain for {what}: {last}");
    }

    private async Task FinishesAsync(string fixture, params int[] nodes)
    {
        await StartAsync(fixture, nodes);

        await ServesEverythingAsync(fixture);

        await UntilAsync("the end of the move", async () =>
        {
            var shard = JsonNode.Parse(await _http.GetStringAsync(new Uri(Addresses[0], "/v1/status")))!["shards"]![0]!;
            var hasArrived = (int)shard["group"]! == TargetGroupOf(fixture) && (string?)shard["state"] == "Serving";
            return hasArrived ? null : shard.ToJsonString();
        });
        await StopWithEqualHashesAsync(nodes);
    }

    private Task UnpackAsync(string fixture) =>
        Archives.UnpackAsync(Path.Combine(Root, fixture, "data.tar.gz"), _folder.Path);

    private async Task StartAsync(string fixture, params int[] nodes)
    {
        await UnpackAsync(fixture);
        var ports = FreePorts.Blocks(3);
        var founders = Enumerable.Range(0, 3).Select(at => $"\"n{at + 1}@127.0.0.1:{ports.Remote + at}\"");
        _nodes.AddRange(nodes.Select(number => RunningNode.Start(
            new Release("2f52d4b").Settings($"three-nodes/n{number}.conf"),
            ports.Http + number - 1,
            new Dictionary<string, string> { ["SKV_DATA"] = _folder.Path },
            $"sharded-kv.http.port={ports.Http + number - 1}",
            $"akka.remote.dot-netty.tcp.port={ports.Remote + number - 1}",
            $"sharded-kv.bootstrap.nodes=[{string.Join(',', founders)}]",
            "sharded-kv.shards=4",
            "sharded-kv.groups=2")));
    }

    private async Task ServesEverythingAsync(string fixture)
    {
        await Task.WhenAll(_nodes.Select(node => node.ReadyAsync(_http)));
        await UntilAsync("the end of all operations", async () =>
        {
            var list = await _http.GetStringAsync(new Uri(Addresses[0], "/v1/controller/operations"));
            var operations = JsonNode.Parse(list)!["operations"]!.AsArray();
            return operations.Any(operation => (string?)operation!["state"] == "pending") ? list : null;
        });

        var recorded = new RecordedCluster(Path.Combine(Root, fixture));
        Differences.AreNone(await recorded.DifferentRepeatsAsync(_http, Addresses));
        Differences.AreNone(await recorded.DifferentKeysAsync(_http, Addresses));
        foreach (var line in await File.ReadAllLinesAsync(Path.Combine(Root, fixture, "transactions.tsv")))
        {
            var columns = line.Split('\t');
            await IsAllOrNothingAsync(columns[0], long.Parse(columns[1], CultureInfo.InvariantCulture));
        }
    }

    /// <summary>A client had incremented all keys under the prefix together, and was killed in its next transaction.
    /// Each key is incremented once more here, which has to wait until that transaction has released it.</summary>
    private async Task IsAllOrNothingAsync(string prefix, long acknowledged)
    {
        var counts = new HashSet<long>();
        for (var key = 1; key <= KeysOfATransaction; key++)
        {
            using var one = new StringContent("1");
            using var answer = await _http.PostAsync(
                new Uri(Addresses[key % _nodes.Count], $"/v1/kv/{prefix}/{key}?op=increment&timeout=50s"), one);
            var body = await answer.Content.ReadAsStringAsync();
            Assert.True(answer.IsSuccessStatusCode, body);
            counts.Add(long.Parse(body, CultureInfo.InvariantCulture) - 1);
        }

        Assert.InRange(Assert.Single(counts), acknowledged, acknowledged + 1);
    }

    private async Task StopWithEqualHashesAsync(params int[] nodes)
    {
        Assert.All(await Task.WhenAll(_nodes.Select(node => node.StopAsync())), code => Assert.Equal(0, code));
        await StoppedReplica.HaveEqualHashesAsync([.. nodes.Select(number => _folder.Sub($"n{number}"))]);
    }
}
