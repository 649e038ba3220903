using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Certificates;

namespace ShardedKv.Cli.Tests.Hosting;

/// <summary>Signals, terminals, disks and health checks, which only a real process has.</summary>
[Trait("Category", "Long")]
[Collection(Skv.RealNodes)]
public sealed class NodeEnvironmentTests : IDisposable
{
    private readonly Skv _skv = new();
    private readonly (int Http, int Remote) _ports = FreePorts.Blocks(1);

    public NodeEnvironmentTests() => _skv.Write("n1.conf", $$"""
        sharded-kv {
          node { name = n1, data-directory = data }
          http.port = {{_ports.Http}}
          bootstrap.nodes = ["n1@127.0.0.1:{{_ports.Remote}}"]
          security.audit-file = audit
        }
        akka.remote.dot-netty.tcp.port = {{_ports.Remote}}
        """);

    private static string[] Node => [SkvProcess.Program, "node", "--config", "n1.conf"];

    public void Dispose() => _skv.Dispose();

    [SkippableTheory, InlineData("env"), InlineData("nohup")]
    public async Task Without_a_terminal_SIGHUP_reloads_the_certificates_and_reopens_the_audit_file(string wrapper)
    {
        var certificates = UseTls();
        using var node = new WatchedProcess(_skv.StartWrapped([wrapper, .. Node]));
        await node.LineAsync("node n1 listens on");
        var renewed = X509Certificate2.CreateFromPem(File.ReadAllText(certificates.RenewNode("n1", []).Certificate));
        File.Move(PathOf("audit"), PathOf("audit.old"));

        Signals.Send(node.Id, Signals.HangUp);
        await node.LineAsync("Reloaded any certificates");

        foreach (var port in new[] { _ports.Http, _ports.Remote, _ports.Remote + 1000 })
        {
            Assert.Equal(renewed.Thumbprint, await ThumbprintAsync(port, certificates));
        }

        Assert.True(File.Exists(PathOf("audit")));
        Signals.Send(node.Id, Signals.Terminate);
        await node.LineAsync("has stopped because it received SIGTERM");
    }

    [SkippableFact]
    public async Task In_a_terminal_SIGHUP_stops_the_node()
    {
        var line = $"echo process $$; exec {string.Join(' ', Node)}";
        using var terminal = new WatchedProcess(
            _skv.StartWrapped("SHELL=/bin/sh", "script", "-qec", line, "/dev/null"));
        var process = int.Parse((await terminal.LineAsync("process ")).Split(' ')[^1], CultureInfo.InvariantCulture);
        await terminal.LineAsync("node n1 listens on");

        Signals.Send(process, Signals.HangUp);

        await terminal.LineAsync("has stopped because it received SIGHUP");
        Assert.Equal(0, await terminal.ExitCodeAsync());
    }

    [SkippableFact]
    public async Task A_local_cluster_passes_SIGHUP_on_even_to_a_node_that_is_only_starting()
    {
        using var up = new WatchedProcess(_skv.StartAsJob(
            "up", "--nodes", "1", "--http-port", $"{_ports.Http}", "--remote-port", $"{_ports.Remote}"));
        await up.LineAsync("starting 1 node");

        Signals.Send(up.Id, Signals.HangUp);

        Assert.StartsWith("n1 | ", await up.LineAsync("Reloaded any certificates"), StringComparison.Ordinal);
        Signals.Send(up.Id, Signals.Terminate);
        Assert.Equal(0, await up.ExitCodeAsync());
    }

    [SkippableFact]
    public async Task The_probe_needs_neither_the_port_nor_a_client_certificate_and_outlives_a_killed_node()
    {
        UseTls();
        _skv.Environment["SKV_PROBE_SOCKET"] = "probe";
        using (var killed = new WatchedProcess(_skv.StartWrapped(Node)))
        {
            await killed.LineAsync("node n1 listens on");
        }

        var dead = await _skv.RunAsync("probe");
        using var node = new WatchedProcess(_skv.StartWrapped(Node));
        await node.LineAsync("node n1 listens on");

        Assert.Equal((1, "not live: no node answers on probe"), (dead.Code, dead.Output[..34]));
        Assert.Equal((0, "live\n", ""), await _skv.RunAsync("probe"));
        Assert.Equal(0, (await _skv.BashAsync("until skv probe --ready; do :; done")).Code);
    }

    [SkippableFact]
    public async Task On_a_disk_without_hard_links_the_node_serves_and_keeps_its_keys_in_RocksDB()
    {
        const string strace = "strace -f --seccomp-bpf -o links -e trace=link,linkat -e inject=link,linkat:error=EPERM";
        Skip.If((await _skv.BashAsync($"{strace} true")).Code != 0, "strace is missing or may not trace");
        _skv.Environment["SKV_ADDRESS"] = $"127.0.0.1:{_ports.Http}";
        using var node = new WatchedProcess(_skv.StartWrapped([.. strace.Split(' '), .. Node]));
        await node.LineAsync("node n1 listens on");

        Assert.Equal(0, (await _skv.RunAsync("put", "k", "v", "--timeout", "20s")).Code);
        var process = int.Parse(File.ReadAllText(PathOf("data/LOCK.pid")), CultureInfo.InvariantCulture);
        Signals.Send(process, Signals.Terminate);

        Assert.Equal(0, await node.ExitCodeAsync());
        Assert.Contains("EPERM", File.ReadAllText(PathOf("links")), StringComparison.Ordinal);
        Assert.NotEmpty(Directory.GetFiles(PathOf("data/stores"), "*.sst", SearchOption.AllDirectories));
        Assert.Equal(0, (await _skv.RunAsync("repair", "--check", "data")).Code);
    }

    private string PathOf(string name) => Path.Combine(_skv.Folder, name);

    private CertificateDirectory UseTls()
    {
        var certificates = new CertificateDirectory(_skv.Folder);
        certificates.CreateAuthority();
        certificates.CreateNode("n1", ["127.0.0.1"]);
        const string files = """certificate = "node-n1.pem", key = "node-n1.key", authority = "authority.pem" """;
        File.AppendAllText(PathOf("n1.conf"), $$"""

            sharded-kv.links.tls { {{files}} }
            sharded-kv.http.tls { {{files}}, client-certificates = required }
            """);
        return certificates;
    }

    private static async Task<string> ThumbprintAsync(int port, CertificateDirectory certificates)
    {
        var (own, authority) = (certificates.Node("n1"), File.ReadAllText(certificates.Authority.Certificate));
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", port);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            TlsClient.Options(authority, X509Certificate2.CreateFromPemFile(own.Certificate, own.Key)));
        return tls.RemoteCertificate!.GetCertHashString();
    }
}
