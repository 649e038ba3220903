using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>Real nodes copy data, slowly enough that the status and the log show how far they are.</summary>
[Trait("Category", "Long")]
public sealed class ProgressTests
{
    private const string Logged = "akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [] }";
    private const string Size = @"[\d.]+ [KM]iB";
    private const string Left = @", about \d+ (s|min) left";
    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<string> _log = new();

    [Fact]
    public async Task A_move_shows_its_progress_in_the_status_and_the_log()
    {
        await using var cluster =
            await TestCluster.StartAsync(1, groups: 2, "hand-off.ahead-bytes-per-second = 128KiB", akka: Logged);
        Listen(cluster.System(0));
        await WriteAsync(cluster, values: 256);
        var full = await UntilAsync(cluster, status => status.Shards.FirstOrDefault(shard => shard.Keys == 256));

        var move = new Move(new ShardId(full.Shard), new GroupId(3 - full.Group));
        await cluster[0].Operator.ChangeAsync(new RequestId(Guid.NewGuid()), move, StatusWait);

        var progress = $"{Size} of 8 MiB{Left}$";
        await ShownAsync(cluster, status => status.Shards[full.Shard].Copy?.Progress, $"^{progress}");
        await ShownAsync(cluster, status => status.Operations?[0].WaitingFor, $@"^the copy of s\d+ to g\d: {progress}");
        await LoggedAsync($"^The operation 'move .*: {progress}");
    }

    [Fact]
    public async Task A_drain_shows_its_rebuild_whose_rate_then_replaces_the_assumed_one_in_the_warning()
    {
        // One small chunk for each round trip makes the fetch take at least 14 s.
        const string Settings = """
            node { temporary = on, hand-over-max = 500ms }
            store.memtable-age = 1s
            replica.compaction { entries-min = 20, tail-entries-max = 5 }
            replica.snapshot { chunk-bytes = 16KiB, window-chunks = 1 }
            """;
        await using var cluster = new TestCluster(4, groups: 1, Settings, first: 3, Logged)
        {
            RoundTrip = TimeSpan.FromMilliseconds(25),
        };
        await cluster.StartAllAsync();
        Listen(cluster.System(3));
        await WriteAsync(cluster, values: 288);

        await ShownAsync(cluster, WarningOfN1, @"^n1: it would need about 1 s .* at 10 MiB/s \(assumed.* after 0.5 s$");
        Assert.IsType<NodeHealth.Serving>(await cluster[0].HealthAsync());
        await ShownAsync(cluster, status => status.Health!.Verdict, "^healthy$");
        await cluster[0].Operator.ChangeAsync(new RequestId(Guid.NewGuid()), new Drain([new("n3")]), StatusWait);

        await ShownAsync(
            cluster,
            status => status.Groups[1].Replicas.FirstOrDefault(replica => replica.Node == "n4")?.Progress,
            $"^{Size} of {Size}{Left}$");
        await ShownAsync(cluster, status => status.Operations?[0].WaitingFor, $"g1 to n4: {Size} to copy{Left}$");
        await LoggedAsync($"^Fetching the data of g1: {Size} of {Size}{Left}$");
        await ShownAsync(cluster, WarningOfN1, @" at [\d.]+ KiB/s \(measured on other nodes\)");
        await TestCluster.UntilAsync(
            async () => await cluster[3].HealthAsync() is NodeHealth.Serving { Warning: null });

        static string? WarningOfN1(ClusterStatus status) =>
            status.Health!.Findings.FirstOrDefault(finding => finding.Code == "hand-over-too-slow")?.Text;
    }

    /// <summary>Writes values of 32 KiB, which do not compress, to one shard.</summary>
    private static async Task WriteAsync(TestCluster cluster, int values)
    {
        foreach (var keys in Enumerable.Range(0, values).Chunk(4))
        {
            var replies = await Task.WhenAll(keys.Select(key => cluster.AskUntilDoneAsync(
                0, new Put(Key.FromText($"{{one}}{key}"), RandomNumberGenerator.GetBytes(32 << 10)))));
            Assert.All(replies, reply => Assert.IsType<Done>(reply));
        }
    }

    private static async Task<T> UntilAsync<T>(TestCluster cluster, Func<ClusterStatus, T?> find)
        where T : class
    {
        T? found = null;
        await TestCluster.UntilAsync(async () => (found = find(await cluster[0].StatusAsync(StatusWait))) is not null);
        return found!;
    }

    private static async Task ShownAsync(TestCluster cluster, Func<ClusterStatus, string?> read, string pattern)
    {
        var last = "";
        await ((Task)UntilAsync(cluster, status => Regex.IsMatch(last = read(status) ?? last, pattern) ? last : null))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Matches(pattern, last);
    }

    private Task LoggedAsync(string pattern) =>
        TestCluster.UntilAsync(() => Task.FromResult(_log.Any(line => Regex.IsMatch(line, pattern))));

    private void Listen(ActorSystem system) =>
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(_log))), typeof(Info));

    private sealed class Listener : ReceiveActor
    {
        public Listener(ConcurrentQueue<string> lines) => Receive<Info>(info => lines.Enqueue($"{info.Message}"));
    }
}
