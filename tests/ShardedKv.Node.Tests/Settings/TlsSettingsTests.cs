using ShardedKv.Actors.Settings;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Settings;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Node.Tests.Settings;

public sealed class TlsSettingsTests : IDisposable
{
    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", "127.0.0.1:8080")]
    [InlineData("http.tls { certificate = c, allow-plaintext = on }", "127.0.0.1:8080")]
    [InlineData("http.tls.certificate = c", "https://127.0.0.1:8080")]
    [InlineData("http.tls.certificate = c, node.http-address = \"n1.example:1\"", "https://n1.example:1")]
    [InlineData("http.tls.certificate = c, node.http-address = \"http://proxy.example\"", "http://proxy.example")]
    public void A_node_announces_https_once_it_serves_nothing_else(string settings, string announced) =>
        Assert.Equal(announced, Read(settings).Akka.GetString("sharded-kv.node.http-address"));

    [Theory]
    [InlineData("http.tls.password = secret", "http.tls.certificate")]
    [InlineData("http.tls.client-certificates = required", "http.tls.certificate")]
    [InlineData("http.tls { certificate = c, client-certificates = optional }", "http.tls.authority")]
    [InlineData("http.tls { certificate = c, client-certificates = on }", "http.tls.client-certificates")]
    [InlineData("links.tls.mode = prefer", "links.tls.certificate")]
    [InlineData("links.tls { certificate = c, authority = a, mode = maybe }", "links.tls.mode")]
    public void An_incomplete_section_is_refused_with_the_setting_to_fix(string settings, string path) =>
        Assert.Contains($"sharded-kv.{path}", Assert.Throws<SettingsException>(() => Read(settings)).Message);

    [Theory]
    [InlineData("", false), InlineData("certificate = c, authority = a", true)]
    [InlineData("certificate = c, authority = a, mode = prefer", false)]
    public void Links_with_a_certificate_require_TLS_unless_a_mode_says_otherwise(string tls, bool isRequired) =>
        Assert.Equal(isRequired, LinkSettings.Read(Read($"links.tls {{ {tls} }}").Akka).IsMutualTlsRequired);

    [Theory]
    [InlineData(5, "127.0.0.1:1", "the HTTPS certificate CN=n1 expires in 5 days")]
    [InlineData(365, "https://n1.example", "The HTTPS certificate CN=n1 does not name n1.example")]
    public void The_check_needs_no_authority_and_warns_of_expiry_and_of_a_missing_host(
        int days, string announced, string warning)
    {
        new Issuer("public").Install(_folder.Path, "n1", "", days);

        var tls = Read($"http.tls.certificate = \"{_folder.Sub("n1.pem").Replace('\\', '/')}\"").Http.Tls;

        Assert.StartsWith(warning, Assert.Single(HttpsCheck.BeforeStart(tls, announced)));
    }

    private NodeSettings Read(string settings)
    {
        var file = _folder.Sub("node.conf");
        File.WriteAllText(file, $"sharded-kv {{\nnode {{ name = n1, data-directory = d }}\n{settings}\n}}");
        return NodeSettingsReader.Read(NodeFile.Read(file, []));
    }
}
