using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Links;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.Testing.Certificates;

namespace ShardedKv.Node.Tests.Tls;

public sealed class HttpsTests
{
    private const string Live = "/healthz/live";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Theory, InlineData(true), InlineData(false)]
    public async Task Concurrent_requests_each_get_their_own_value(bool isHttp2)
    {
        await using var node = await new HttpsNode().StartAsync();
        var http = node.Client(isHttp2);

        await Parallel.ForAsync(0, 200, new ParallelOptions { MaxDegreeOfParallelism = 40 }, async (number, stop) =>
        {
            var value = RandomNumberGenerator.GetBytes(number * 1_000);
            using var content = new ByteArrayContent(value);
            using var put = await http.PutAsync($"/v1/kv/{number}", content, stop);

            Assert.Equal((HttpStatusCode.NoContent, isHttp2 ? 2 : 1), (put.StatusCode, put.Version.Major));
            Assert.Equal(value, await http.GetByteArrayAsync($"/v1/kv/{number}", stop));
        });
    }

    [Fact]
    public async Task A_zero_byte_in_a_key_needs_HTTP_1_or_key64()
    {
        await using var node = await new HttpsNode().StartAsync();
        using var content = new StringContent("v");

        using var put = await node.Client(isHttp2: false).PutAsync("/v1/kv/%00", content);

        Assert.Equal("v", await node.Client().GetStringAsync("/v1/kv?key64=AA"));
        await Assert.ThrowsAsync<HttpRequestException>(() => node.Client().GetAsync("/v1/kv/%00"));
    }

    [Fact]
    public async Task Plain_HTTP_gets_a_short_error_even_with_a_large_body()
    {
        await using var node = await new HttpsNode().StartAsync();
        using var content = new ByteArrayContent(new byte[1 << 20]);

        using var answer = await node.Client(isHttp2: false).PutAsync(new Uri(node.PlainAddress, "/v1/kv/a"), content);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.StartsWith("This node serves only HTTPS.", await answer.Content.ReadAsStringAsync());
        Assert.Empty(node.Door.Requests);
    }

    [Fact]
    public async Task One_port_serves_both_if_plaintext_is_allowed()
    {
        await using var node = await new HttpsNode { AllowsPlaintext = true }.StartAsync();

        Assert.Equal("live\n", await node.Client(isHttp2: false).GetStringAsync(new Uri(node.PlainAddress, Live)));
        Assert.Equal("live\n", await node.Client().GetStringAsync(Live));
    }

    [Theory]
    [InlineData("Off", "foreign", true), InlineData("Optional", "none", true), InlineData("Optional", "valid", true)]
    [InlineData("Optional", "foreign", false), InlineData("Optional", "expired", false)]
    [InlineData("Optional", "server", false), InlineData("Required", "none", false)]
    [InlineData("Required", "foreign", false), InlineData("Required", "valid", true)]
    public async Task A_client_is_served_according_to_its_certificate(string rule, string kind, bool isServed)
    {
        await using var node =
            await new HttpsNode { ClientCertificates = Enum.Parse<ClientCertificateRule>(rule) }.StartAsync();
        using var certificate = kind switch
        {
            "valid" => node.Authority.Issue("alice", isServer: false),
            "foreign" => new Issuer("root").Issue("alice", isServer: false),
            "expired" => node.Authority.Issue("alice", days: -1, isServer: false),
            "server" => node.Authority.Issue("alice", isClient: false),
            _ => null,
        };

        var failure = await Record.ExceptionAsync(() => node.Client(certificate: certificate).GetStringAsync(Live));

        Assert.Equal(isServed ? null : typeof(HttpRequestException), failure?.GetType());
    }

    [Theory, InlineData("Off", null), InlineData("Optional", "CN=alice")]
    public async Task Requests_see_a_client_certificate_only_if_it_was_verified(string rule, string? subject)
    {
        await using var node =
            await new HttpsNode { ClientCertificates = Enum.Parse<ClientCertificateRule>(rule) }.StartAsync();
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        using var socket = new TcpClient();
        await socket.ConnectAsync((IPEndPoint)port.LocalEndpoint);
        using var accepted = await port.AcceptTcpClientAsync();
        await using SslStream client = new(socket.GetStream()), server = new(accepted.GetStream());

        await Task.WhenAll(
            node.Https.AcceptAsync(server, CancellationToken.None),
            client.AuthenticateAsClientAsync(
                TlsClient.Options(node.Authority.Pem, node.Authority.Issue("alice", isServer: false))));

        await using var connection = new TlsConnection(server);
        Assert.Equal(subject, connection.ClientCertificate?.Subject);
    }

    [Fact]
    public async Task New_files_apply_to_new_connections_and_open_ones_go_on()
    {
        await using var node = await new HttpsNode { ClientCertificates = ClientCertificateRule.Required }.StartAsync();
        using var old = node.Authority.Issue("alice", isServer: false);
        var open = node.Client(certificate: old);
        await open.GetStringAsync(Live);

        node.Authority = new Issuer("next");
        node.WriteFiles();
        node.Https.Files.Refresh();

        Assert.Equal("live\n", await open.GetStringAsync(Live));
        Assert.Equal("live\n", await node.Client(certificate: node.Authority.Issue("bob")).GetStringAsync(Live));
        await Assert.ThrowsAsync<HttpRequestException>(() => node.Client(certificate: old).GetStringAsync(Live));
    }

    [Fact]
    public async Task An_unfinished_handshake_is_closed_when_its_time_is_over()
    {
        var clock = new HandshakeClock();
        await using var node = await new HttpsNode { Clock = clock }.StartAsync();
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, node.Listener.Address.Port);
        await client.GetStream().WriteAsync(new byte[] { 22, 3, 1 });

        (await clock.Expiry.Task.WaitAsync(Patience))();

        await Assert.ThrowsAnyAsync<IOException>(
            () => client.GetStream().ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(Patience));
        Assert.Equal("live\n", await node.Client().GetStringAsync(Live));
    }

    [Theory]
    [InlineData("127.0.0.1", true, HttpStatusCode.OK)]
    [InlineData("localhost", true, HttpStatusCode.TemporaryRedirect)]
    [InlineData("127.0.0.1", false, HttpStatusCode.TemporaryRedirect)]
    public async Task An_export_is_relayed_only_from_a_node_with_a_trusted_certificate_for_its_host(
        string host, bool isOfAuthority, HttpStatusCode status)
    {
        using var shard = new StoredShard();
        const ClientCertificateRule required = ClientCertificateRule.Required;
        await using var asked = await new HttpsNode { ClientCertificates = required }.StartAsync();
        await using var leader = isOfAuthority
            ? await new HttpsNode { ClientCertificates = required, Authority = asked.Authority }.StartAsync()
            : await new HttpsNode().StartAsync();
        leader.Door.Export = _ => new ExportAnswer.Ready(() => shard.Open(shard.Export(), new MemoryStream()));
        asked.Door.Export = _ => new ExportAnswer.Elsewhere($"{host}:{leader.Listener.Address.Port}");

        using var answer = await asked.Client(certificate: asked.Authority.Issue("alice", isServer: false))
            .GetAsync("/v1/shards/0/export");

        Assert.Equal(status, answer.StatusCode);
    }

    /// <summary>Lets the test end the time of the first handshake.</summary>
    private sealed class HandshakeClock : TimeProvider
    {
        public TaskCompletionSource<Action> Expiry { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == HandshakeGate.HandshakeTimeMax && period == Timeout.InfiniteTimeSpan)
            {
                Expiry.TrySetResult(() => callback(state));
            }

            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
