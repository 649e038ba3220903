using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Cli.Certificates;
using ShardedKv.Testing.Certificates;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Runs a node with the TLS settings that the manual installs, and with the files of skv cert.</summary>
public sealed class SecuredSettingsTests
{
    [Theory, InlineData("hocon/tls.conf"), InlineData("deploy/kubernetes-secure/tls.conf")]
    public async Task A_clients_certificate_opens_the_HTTPS_port_and_neither_port_between_nodes(string file)
    {
        using var folder = new TestFolder();
        var (ports, links) = (FreePorts.Blocks(1), FreePorts.Blocks(1).Remote);
        var certificates = new CertificateDirectory(folder.Path);
        var authority = File.ReadAllText(certificates.CreateAuthority().Certificate);
        var own = certificates.CreateNode("n1", ["127.0.0.1"], days: 6);
        var user = certificates.CreateClient("alice");
        File.Move(own.Certificate, folder.Sub("node.pem"));
        File.Move(own.Key, folder.Sub("node.key"));
        using var alice = X509Certificate2.CreateFromPemFile(user.Certificate, user.Key);
        using var http = new HttpClient(TlsClient.Handler(authority, alice));
        await using var node = new TestNode("n1", folder.Path, ports.Http, ports.Remote, $$"""
            include "{{Path.Combine(DeployFiles.Root, file)}}"
            tls-directory = "{{folder.Path}}"
            sharded-kv { groups = 1, links.port = {{links}}, bootstrap.nodes = ["n1@127.0.0.1:{{ports.Remote}}"] }
            sharded-kv.http.tls.client-certificates = required
            """);

        node.Start();
        await node.SaysAsync("listens on https://");
        var status = await http.GetStringAsync($"https://{node.Address.Authority}/v1/status");

        Assert.Contains("the HTTPS certificate CN=skv node n1 expires in 5 days", status, StringComparison.Ordinal);
        foreach (var (port, name) in new[] { (links, "link"), (ports.Remote, "remoting") })
        {
            using var socket = new TcpClient();
            await socket.ConnectAsync(IPAddress.Loopback, port);
            await using var tls = new SslStream(socket.GetStream());
            await Record.ExceptionAsync(() => tls.AuthenticateAsClientAsync(TlsClient.Options(authority, alice)));
            await node.SaysAsync(
                $"on the {name} port: its certificate (CN=alice) is not trusted: CN=alice does not allow both");
        }
    }

    [Fact]
    public async Task The_TLS_files_and_the_audit_file_may_be_in_the_home_directory()
    {
        using var folder = new TestFolder();
        var ports = FreePorts.Blocks(1);
        var certificates = new CertificateDirectory(folder.Path);
        var authority = Path.GetFileName(certificates.CreateAuthority().Certificate);
        var own = certificates.CreateNode("n1", ["127.0.0.1"], days: 60);
        var files = $"certificate = \"~/{Path.GetFileName(own.Certificate)}\", key = \"~/{Path.GetFileName(own.Key)}\", "
            + $"authority = \"~/{authority}\"";
        await using var node = new TestNode("n1", folder.Sub("n1"), ports.Http, ports.Remote, $$"""
            sharded-kv { groups = 1, bootstrap.nodes = ["n1@127.0.0.1:{{ports.Remote}}"] }
            sharded-kv { links.tls { {{files}} }, http.tls { {{files}} }, security.audit-file = "~/audit" }
            """);
        node.Environment["HOME"] = folder.Path;

        node.Start();
        await node.SaysAsync("listens on https://");

        Assert.True(File.Exists(folder.Sub("audit")), node.Output);
    }
}
