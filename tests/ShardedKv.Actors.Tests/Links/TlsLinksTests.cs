using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.Tests.Links;

public sealed class TlsLinksTests : LinkTransportTests
{
    private readonly TestAuthority _authority = new();
    private readonly TestLog _log = new();

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _authority.Dispose();
    }

    [Fact]
    public Task A_large_frame_is_sent_and_received_without_the_thread_pool() => AssertLargeFrameNeedsNoPoolThreadAsync();

    [Fact]
    public async Task A_certificate_of_another_authority_lets_nobody_in()
    {
        using var others = new TestAuthority();
        var strange = others.IssueTrusting(_authority);
        await using var there = Links(_authority.Issue());
        await using var here = Links(strange);
        there.Listen(_ => Assert.Fail("let in"));

        var refused = await Assert.ThrowsAsync<LinkException>(() => here.ConnectAsync(there.Address!, CancellationToken.None)).WaitAsync(Patience);

        Assert.Contains("it rejected this node", refused.Message, StringComparison.Ordinal);
        await LoggedAsync("CN=node");
    }

    [Fact]
    public async Task Who_shows_no_certificate_is_not_let_in()
    {
        await using var there = Links(_authority.Issue());
        there.Listen(_ => Assert.Fail("let in"));
        using var client = new TcpClient();
        var to = LinkAddress.Parse(there.Address!);
        await client.ConnectAsync(to.Host, to.Port);
        await using var tls = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, certificate, _, _) => certificate?.Subject == "CN=node");

        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await tls.AuthenticateAsClientAsync("localhost");
            await tls.ReadExactlyAsync(new byte[1]);
        }).WaitAsync(Patience);

        await LoggedAsync("presented no certificate");
        Assert.Single(_log.Lines);
    }

    [Fact]
    public async Task Host_names_count_when_the_settings_say_so()
    {
        await using var there = Links(_authority.Issue("n1.example"));
        await using var here = Links(_authority.Issue() with { ChecksHostNames = true });
        there.Listen(pipe => pipe.Dispose());

        var refused = await Assert.ThrowsAsync<LinkException>(() => here.ConnectAsync(there.Address!, CancellationToken.None)).WaitAsync(Patience);

        Assert.Contains("check-host-names", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_bytes_end_their_connection_and_make_one_line_in_the_log()
    {
        await using var there = Links(_authority.Issue());
        there.Listen(_ => Assert.Fail("let in"));

        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(0, await AnswerAsync(there, "GET / HTTP/1.1\r\nHost: n1\r\n\r\n"));
        }

        await LoggedAsync("on the link port");
        Assert.Single(_log.Lines);
    }

    [Fact]
    public async Task Who_says_nothing_is_let_go_after_a_while()
    {
        await using var there = new TcpLinks(TcpLinksTests.Any with { Tls = _authority.Issue() }, _log) { ConnectTimeMax = TimeSpan.FromMilliseconds(50) };
        there.Listen(_ => Assert.Fail("let in"));

        Assert.Equal(0, await AnswerAsync(there, ""));
    }

    [Fact]
    public async Task A_node_without_TLS_is_told_apart()
    {
        await using var plain = new TcpLinks(TcpLinksTests.Any, _log);
        await using var here = Links(_authority.Issue());
        plain.Listen(pipe => pipe.Dispose());

        var refused = await Assert.ThrowsAsync<LinkException>(() => here.ConnectAsync(plain.Address!, CancellationToken.None)).WaitAsync(Patience);

        Assert.Contains("sharded-kv.links.tls", refused.Message, StringComparison.Ordinal);
    }

    private protected override ILinkTransport Create() => Links(_authority.Issue());

    private TcpLinks Links(TlsSettings tls) => new(TcpLinksTests.Any with { Tls = tls }, _log);

    /// <summary>A TLS alert can reach the client before the listener has logged its refusal.</summary>
    private async Task LoggedAsync(string text)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!_log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)))
        {
            await Task.Delay(10, patience.Token);
        }
    }

    /// <returns>Bytes until the end, without the alert that TLS may send.</returns>
    private static async Task<int> AnswerAsync(TcpLinks links, string text)
    {
        using var client = new TcpClient();
        var to = LinkAddress.Parse(links.Address!);
        await client.ConnectAsync(to.Host, to.Port);
        using var patience = new CancellationTokenSource(Patience);
        var answer = new MemoryStream();
        try
        {
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text), patience.Token);
            await client.GetStream().CopyToAsync(answer, patience.Token);
        }
        catch (IOException)
        {
            // Reset: what it had sent was not all read.
        }

        const int alertBytes = 7;
        return answer.Length == alertBytes ? 0 : (int)answer.Length;
    }
}
