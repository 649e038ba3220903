using System.Text.Json.Nodes;
using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Compatibility.Tests;

/// <summary>A cluster of an earlier commit keeps its standby, and the request IDs that it has only on disk.</summary>
[Trait("Category", "Long")]
public sealed class StoredStandbyTests : IDisposable
{
    /// <summary>write-standby-fixture.sh has incremented one counter this often, each time with a new ID.</summary>
    private const int Increments = 1100;

    private const int AnswersInMemory = 1024;

    private static readonly string Root = Path.Combine(AppContext.BaseDirectory, "Standbys");

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly (int Http, int Remote) _ports = FreePorts.Blocks(3);

    public static TheoryData<string> Commits => new(
        Directory.GetDirectories(Root).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal));

    [Theory, MemberData(nameof(Commits))]
    public async Task A_standby_keeps_its_role_and_then_answers_retries_from_its_disk_as_a_voter(string commit)
    {
        await Archives.UnpackAsync(Path.Combine(Root, commit, "data.tar.gz"), _folder.Path);
        Assert.Equal(Increments - AnswersInMemory, AnswersOnDisk("n1"));

        await using var voter = Start(0);
        await using var standby = Start(1);
        await Task.WhenAll(voter.ReadyAsync(_http), standby.ReadyAsync(_http));

        await GroupsBecomeAsync(voter, "voters n1, standbys n2");
        await RetriesChangeNothingAsync(voter);

        await using var third = Start(2);
        await GroupsBecomeAsync(voter, "voters n1 n2 n3, standbys ");
        Assert.Equal(0, await voter.StopAsync());

        await RetriesChangeNothingAsync(standby);
        Assert.Equal($"{Increments + 1}", await IncrementAsync(standby, Increments + 1));
    }

    public void Dispose()
    {
        _folder.Dispose();
        _http.Dispose();
    }

    private RunningNode Start(int index) => RunningNode.Start(
        new Release("2f52d4b").Settings($"three-nodes/n{index + 1}.conf"),
        _ports.Http + index,
        new Dictionary<string, string> { ["SKV_DATA"] = _folder.Path },
        $"sharded-kv.http.port={_ports.Http + index}",
        $"akka.remote.dot-netty.tcp.port={_ports.Remote + index}",
        $"sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:{_ports.Remote}\"]",
        "sharded-kv.shards=1");

    /// <summary>Counts the rows of answers in the store of a node that does not run. After their shard's prefix, their
    /// keys have the kind of sessions and the mark of answers.</summary>
    private int AnswersOnDisk(string node)
    {
        const int ShardPrefixBytes = 17;

        var replica = Directory.GetDirectories(Path.Combine(_folder.Sub(node), "stores"), "g1-*").Single();
        using var store = ReplicaStore.Open(
            ReplicaFiles.Open(Path.Combine(replica, "store.db")).Store, new OrderedStoreOptions());
        using var snapshot = store.Snapshot();
        return snapshot.Scan(new byte[] { 1 }, new byte[] { 2 })
            .Count(row => row.Key.Span[ShardPrefixBytes..] is [0x01, 0xFF, ..]);
    }

    /// <summary>Retries the last two writes whose answers are in memory, and all whose answers are on disk.</summary>
    private async Task RetriesChangeNothingAsync(RunningNode node)
    {
        for (var number = AnswersInMemory - 1; number <= Increments; number++)
        {
            Assert.Equal($"{number}", await IncrementAsync(node, number));
        }

        Assert.Equal($"{Increments}", await _http.GetStringAsync(new Uri(node.Address, "/v1/kv/counter")));
    }

    private async Task<string> IncrementAsync(RunningNode node, int number)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(node.Address, "/v1/kv/counter?op=increment"));
        request.Content = new StringContent("1");
        request.Headers.Add("Idempotency-Key", $"count-{number}");
        using var answer = await _http.SendAsync(request);
        return await answer.Content.ReadAsStringAsync();
    }

    private async Task GroupsBecomeAsync(RunningNode node, string expected)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        string[] found;
        do
        {
            await timer.WaitForNextTickAsync();
            var status = JsonNode.Parse(await _http.GetStringAsync(new Uri(node.Address, "/v1/status")))!;
            found = [.. status["groups"]!.AsArray().Select(group => RolesIn(group!)).Distinct()];
        }
        while (found.Any(roles => roles != expected) && !patience.IsCancellationRequested);

        Assert.Equal([expected], found);

        static string RolesIn(JsonNode group)
        {
            var voters = group["replicas"]!.AsArray().Where(replica => (bool?)replica!["isNonVoter"] != true);
            return $"voters {NodesOf(voters)}, standbys {NodesOf(group["standbys"]?.AsArray() ?? [])}";
        }

        static string NodesOf(IEnumerable<JsonNode?> replicas) =>
            string.Join(' ', replicas.Select(replica => (string?)replica!["node"]).Order(StringComparer.Ordinal));
    }
}
