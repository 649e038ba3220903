using System.Collections.Concurrent;
using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Certificates;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;
using ShardedKv.Testing.Certificates;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Follows the manual's steps from a cluster without TLS to one that speaks nothing else.</summary>
public sealed class TurningOnTlsTests : IDisposable
{
    /// <summary>Nobody can guess the links' ports, so the nodes' first contact goes through Akka.Remote.</summary>
    private const string Settings = """
        sharded-kv { groups = 1, shards = 4, links.port = 0, peer.hello-interval = 300ms }
        akka.remote.retry-gate-closed-for = 200ms
        """;

    private const int Writers = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly TestFolder _folder = new();
    private readonly ConcurrentQueue<KvReply> _replies = new();

    private CertificateDirectory Certificates => new(_folder.Sub("certificates"));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_cluster_under_load_turns_on_TLS_one_node_at_a_time_without_a_failed_request()
    {
        using var trust = TlsClient.Handler(File.ReadAllText(Certificates.CreateAuthority().Certificate));
        using var http = new HttpClient(trust);
        var program = Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM") ?? SkvProcess.Program;
        await using var nodes =
            await TestNodes.StartAsync(_folder.Path, 3, Settings, prepare: node => node.Program = program);
        using var plain = new KvClient(new KvClientOptions(nodes.Addresses));
        using var secure = new KvClient(new KvClientOptions([.. nodes.All.Select(HttpsOf)]) { Handler = trust });

        await RestartUnderLoadAsync(nodes, plain, http, FirstStep);
        await RestartUnderLoadAsync(nodes, plain, http, _ => "links.tls.mode = prefer");
        var forPlain = await nodes.Status.GetAsync(nodes[0].Address);
        var forSecure = await CaughtUpAsync(nodes[0], http);
        await RestartUnderLoadAsync(
            nodes, secure, http, _ => "links.tls.mode = require, http.tls.allow-plaintext = off");

        Assert.All(_replies, reply => Assert.IsType<Counted>(reply));
        var counter = Assert.IsType<Found>(await secure.Store.AskAsync(new Get(Key.FromText("counter"))));
        Assert.Equal($"{_replies.Count}", Encoding.UTF8.GetString(counter.Value.Span));
        Assert.All(forPlain.Nodes, node => Assert.StartsWith("127.0.0.1:", node.HttpAddress));
        Assert.All(forSecure.Nodes, node => Assert.StartsWith("https://127.0.0.1:", node.HttpAddress));
        await nodes.StopAsync();
    }

    private static Uri HttpsOf(TestNode node) => new($"https://{node.Address.Authority}");

    /// <summary>Waits until the node reaches all others and has the writes that were made while it was away.</summary>
    private static async Task<ClusterStatus> CaughtUpAsync(TestNode node, HttpClient http)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!patience.IsCancellationRequested)
        {
            try
            {
                await http.GetStringAsync(new Uri(HttpsOf(node), "/healthz/ready"));
                var status = StatusJson.Read(await http.GetByteArrayAsync(new Uri(HttpsOf(node), "/v1/status")));
                if (StatusClient.CaughtUp(status, node.Name) && status.Nodes.All(row => row.Reachable))
                {
                    return status;
                }
            }
            catch (HttpRequestException)
            {
                // The node is still starting.
            }

            await Task.Delay(Pause * 3);
        }

        throw new TimeoutException($"{node.Name} did not catch up:\n{node.Output}");
    }

    private string FirstStep(TestNode node)
    {
        var own = Certificates.CreateNode(node.Name, [node.Address.Host]);
        var files = $"certificate = \"{own.Certificate}\", key = \"{own.Key}\", "
            + $"authority = \"{Certificates.Authority.Certificate}\"";
        return $"links.tls {{ {files}, mode = accept }}, http.tls {{ {files}, allow-plaintext = on }}";
    }

    private async Task RestartUnderLoadAsync(
        TestNodes nodes, KvClient client, HttpClient http, Func<TestNode, string> settings)
    {
        var restarts = RestartAsync();
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => WriteAsync()).Prepend(restarts));

        async Task RestartAsync()
        {
            foreach (var node in nodes.All)
            {
                Assert.Equal(0, await node.StopAsync());
                File.AppendAllText(_folder.Sub($"{node.Name}/node.conf"), $"\nsharded-kv {{ {settings(node)} }}");
                node.Program = SkvProcess.Program;
                node.Start();
                await CaughtUpAsync(node, http);
            }
        }

        async Task WriteAsync()
        {
            while (!restarts.IsCompleted)
            {
                _replies.Enqueue(await client.Store.AskAsync(new Increment(Key.FromText("counter"), 1)));
                await Task.Delay(Pause);
            }
        }
    }
}
