using System.Security.Cryptography.X509Certificates;
using ShardedKv.Cli.Certificates;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Cli.Tests.Certificates;

public sealed class CertVerbTests : IDisposable
{
    private readonly TestFolder _folder = new();

    private CertificateDirectory Files => new(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task It_creates_certificates_of_one_authority_with_keys_that_only_their_owner_can_read()
    {
        foreach (var line in new[] { "authority", "node n1 --host a.example,::1 --host *.b.example", "client alice" })
        {
            Assert.Equal(0, (await RunAsync(line)).Code);
        }

        Assert.Equal(["a.example", "*.b.example", "::1"], CertificateRequests.HostsOf(Verified(Files.Node("n1"))));
        Assert.Equal("CN=alice", Verified(Files.Client("alice")).Subject);
        Assert.Equal(6, Directory.GetFiles(_folder.Path).Length);
        Assert.All(Directory.GetFiles(_folder.Path, "*.key"), key => Assert.True(
            OperatingSystem.IsWindows()
            || File.GetUnixFileMode(key) == (UnixFileMode.UserRead | UnixFileMode.UserWrite)));
    }

    [Fact]
    public async Task A_renewal_keeps_keys_hosts_and_appended_authorities_and_older_certificates_stay_valid()
    {
        var appended = new Issuer("other").Pem;
        File.AppendAllText(Files.CreateAuthority(days: 2).Certificate, appended);
        var (node, client) = (Files.CreateNode("n1", ["a.example"]), Files.CreateClient("alice"));
        var key = File.ReadAllText(node.Key);

        await RunAsync("authority --renew");
        await RunAsync("node n1 --renew --days 100");

        Assert.Equal(99, (Verified(node).NotAfter.ToUniversalTime() - DateTime.UtcNow).Days);
        Assert.Equal(1, (Verified(client).NotAfter.ToUniversalTime() - DateTime.UtcNow).Days);
        Assert.Equal(["a.example"], CertificateRequests.HostsOf(Verified(node)));
        Assert.Equal(key, File.ReadAllText(node.Key));
        Assert.EndsWith(appended, File.ReadAllText(Files.Authority.Certificate), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("authority", 1, "already exists"), InlineData("client bob --renew", 1, "Leave out --renew")]
    [InlineData("node n1", 2, "at least one --host"), InlineData("client a/b", 2, "cannot be used as a name")]
    [InlineData("node n1 --host a.example:8080", 2, "Leave out any scheme and port")]
    public async Task A_mistake_is_explained_and_changes_no_file(string line, int code, string remedy)
    {
        Files.CreateAuthority();
        var before = Contents();

        var result = await RunAsync(line);

        Assert.Equal(code, result.Code);
        Assert.Contains(remedy, result.Error, StringComparison.Ordinal);
        Assert.Equal(before, Contents());

        string[] Contents() => [.. Directory.GetFiles(_folder.Path).Order().Select(File.ReadAllText)];
    }

    private Task<(int Code, string Output, string Error)> RunAsync(string line) =>
        SkvProcess.RunAsync(["cert", .. line.Split(' '), "--directory", _folder.Path]);

    private X509Certificate2 Verified(CertificatePaths paths)
    {
        var certificate = X509Certificate2.CreateFromPemFile(paths.Certificate, paths.Key);
        var trust = TlsClient.Options(File.ReadAllText(Files.Authority.Certificate)).CertificateChainPolicy!;
        using var chain = new X509Chain { ChainPolicy = trust };
        Assert.True(chain.Build(certificate));
        return certificate;
    }
}
