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

/// <summary>Follows the manual's steps from a cluster without TLS to one that requires TLS and a login.</summary>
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
    public async Task A_cluster_under_load_turns_on_TLS_and_then_login_without_a_failed_request()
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
        var token = await UnderLoadAsync(secure, AddUsersAsync(nodes[0]));
        using var user = new KvClient(
            new([.. nodes.All.Select(HttpsOf)]) { Handler = trust, Credentials = KvCredentials.FromToken(token) });
        await using (var held = await user.LockAsync(Key.FromText("counter"), TimeSpan.FromMinutes(5)))
        {
            await UnderLoadAsync(user, SkvAsync(nodes[1], "auth", "enable", "--token-file", _folder.Sub("admin")));
            _replies.Enqueue(await user.Store.AskAsync(new Increment(held.Token.Lock) { Holding = held.Token }));
        }

        var anonymous = Assert.IsType<Rejected>(await secure.Store.AskAsync(new Get(Key.FromText("counter"))));
        Assert.Equal(RejectReason.Unauthenticated, anonymous.Reason);
        Assert.All(_replies, reply => Assert.IsType<Counted>(reply));
        var counter = Assert.IsType<Found>(await user.Store.AskAsync(new Get(Key.FromText("counter"))));
        Assert.Equal($"{_replies.Count}", Encoding.UTF8.GetString(counter.Value.Span));
        Assert.All(forPlain.Nodes, node => Assert.StartsWith("127.0.0.1:", node.HttpAddress));
        Assert.All(forSecure.Nodes, node => Assert.StartsWith("https://127.0.0.1:", node.HttpAddress));
        await nodes.StopAsync();
    }

    private static Uri HttpsOf(TestNode node) => new($"https://{node.Address.Authority}");

    /// <summary>Waits until the node reaches all others and has the writes that were made while it was away.</summary>
    /// <remarks>Writes go on, so a follower can be behind its leader in every status. It has to reach the commits of
    /// the first one.</remarks>
    private static async Task<ClusterStatus> CaughtUpAsync(TestNode node, HttpClient http)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        ClusterStatus? first = null;
        while (!patience.IsCancellationRequested)
        {
            try
            {
                await http.GetStringAsync(new Uri(HttpsOf(node), "/healthz/ready"));
                var status = StatusJson.Read(await http.GetByteArrayAsync(new Uri(HttpsOf(node), "/v1/status")));
                first ??= StatusClient.HasLeaders(status) ? status : null;
                var groups = status.Groups
                    .Zip(first?.Groups ?? status.Groups, (now, then) => now with { Commit = then.Commit });
                if (StatusClient.CaughtUp(status with { Groups = [.. groups] }, node.Name)
                    && status.Nodes.All(row => row.Reachable))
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
        await WriteUntilAsync(client, RestartAsync());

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
    }

    /// <returns>The token of a user who may use only the counter.</returns>
    private async Task<string> AddUsersAsync(TestNode node)
    {
        await SkvAsync(node, "user", "add", "admin", "--role", "admin", "--no-password");
        await File.WriteAllTextAsync(_folder.Sub("admin"), await SkvAsync(node, "token", "create", "--user", "admin"));
        await SkvAsync(node, "role", "add", "count", "--read", "counter", "--write", "counter", "--lock", "counter");
        await SkvAsync(node, "user", "add", "app", "--role", "count", "--no-password");
        return await SkvAsync(node, "token", "create", "--user", "app");
    }

    private async Task<string> SkvAsync(TestNode node, params string[] arguments)
    {
        var (code, output, error) = await SkvProcess.RunAsync(
            [.. arguments, "--address", $"{HttpsOf(node)}", "--cacert", Certificates.Authority.Certificate]);
        Assert.True(code == 0, error);
        return output.Trim();
    }

    private async Task<string> UnderLoadAsync(KvClient client, Task<string> step)
    {
        await WriteUntilAsync(client, step);
        return await step;
    }

    private Task WriteUntilAsync(KvClient client, Task step)
    {
        return Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => WriteAsync()).Prepend(step));

        async Task WriteAsync()
        {
            while (!step.IsCompleted)
            {
                _replies.Enqueue(await client.Store.AskAsync(new Increment(Key.FromText("counter"), 1)));
                await Task.Delay(Pause);
            }
        }
    }
}
