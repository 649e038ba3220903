using Akka.Actor;
using Akka.Configuration;
using Hocon;
using ShardedKv.Actors;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Settings;
using ShardedKv.Node.Settings;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Node.Tests.Discovery;

public sealed class DnsSettingsTests : IDisposable
{
    private const string ByName = "sharded-kv.bootstrap { dns-name = skv, node-count = 3 }\n";
    private const string Remoting = "akka.remote.dot-netty.tcp";

    private readonly TestFolder _folder = new();
    private readonly FakeDns _dns = new();

    public DnsSettingsTests()
    {
        _dns.Enter("host1", "127.0.1.1 fd00::5 10.0.0.5");
        _dns.Enter("stale", "10.0.0.99");
    }

    public void Dispose()
    {
        _dns.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("dns-name = skv", "node-count: must be set when sharded-kv.bootstrap.dns-name is")]
    [InlineData("dns-name = skv, node-count = 0", "node-count: must be 1 to 1000, but is 0")]
    [InlineData("nodes = [\"n1@a:1\"], node-count = 3", "node-count: has no effect without")]
    [InlineData("nodes = [\"n1@a:1\"], dns-name = skv, node-count = 3", "dns-name: cannot be combined with")]
    [InlineData("dns-name = \"a,b\", node-count = 3", "dns-name: 'a,b' is not one DNS name")]
    [InlineData("dns-name = \"http://skv\", node-count = 3", "dns-name: 'http://skv' is not one DNS name")]
    [InlineData("dns-name = \"skv:70000\", node-count = 3", "dns-name: 'skv:70000' is not one DNS name")]
    [InlineData("dns-name = [a, b], node-count = 3", "dns-name: must be a single value")]
    [InlineData("dns-name = \"_skv._tcp.a:1\", node-count = 3", "dns-name: '_skv._tcp.a:1' names SRV records")]
    public void A_mistake_is_named_by_its_path(string bootstrap, string message)
    {
        var failure = Assert.Throws<SettingsException>(
            () => ShardedKvSettings.From(Read($"sharded-kv {{ node.name = n1, bootstrap {{ {bootstrap} }} }}").Akka));

        Assert.StartsWith($"sharded-kv.bootstrap.{message}", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("hostname = \"0.0.0.0\"", "0.0.0.0", "10.0.0.5", "10.0.0.5:8080")]
    [InlineData("hostname = \"::\"", "::", "fd00::5", "[fd00::5]:8080")]
    [InlineData("hostname = host1", "10.0.0.5", "10.0.0.5", "host1:8080")]
    [InlineData("hostname = host1, dns-use-ipv6 = on", "fd00::5", "fd00::5", "host1:8080")]
    [InlineData("hostname = \"0.0.0.0\", public-hostname = host1", "0.0.0.0", "10.0.0.5", "host1:8080")]
    [InlineData("hostname = \"0.0.0.0\", public-hostname = \"10.9.9.9\"", "0.0.0.0", "10.9.9.9", "10.9.9.9:8080")]
    public void A_node_announces_an_ip_address(string remoting, string listened, string announced, string http)
    {
        var settings = Read($"{ByName}sharded-kv.http.host = \"0.0.0.0\"\n{Remoting} {{ {remoting} }}");

        Assert.Equal(listened, settings.RemotingHost);
        Assert.Equal(announced, ClassicTransport.AnnouncedHost(settings.Akka));
        Assert.Equal(http, settings.Akka.GetString("sharded-kv.node.http-address"));
        Assert.Empty(settings.Warnings);
    }

    [Theory]
    [InlineData("0.0.0.0", "stands for several addresses (10.0.0.5, 172.17.0.1).")]
    [InlineData("stale", "stands for no address of this machine.")]
    [InlineData("absent", "cannot be resolved (no such host).")]
    public void An_unclear_address_is_refused(string host, string problem)
    {
        var failure = Assert.Throws<NodeSettingsException>(
            () => Read($"{ByName}{Remoting}.hostname = \"{host}\"", own: "10.0.0.5 172.17.0.1"));

        Assert.StartsWith($"{Remoting}.hostname: '{host}' {problem}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_certificate_whose_names_are_checked_must_have_the_address()
    {
        var issuer = new Issuer("authority");
        var files = issuer.Install(_folder.Path, "n1", issuer.Pem);
        var tls = $"{ByName}{files}sharded-kv.links.tls.check-host-names = on\n";

        var failure = Assert.Throws<NodeSettingsException>(() => Read($"{tls}{Remoting}.hostname = host1"));

        Assert.Contains("the other nodes connect to 10.0.0.5, but", failure.Message, StringComparison.Ordinal);
        Assert.Equal("127.0.0.1", Read(tls).RemotingHost);
    }

    [Fact]
    public void A_new_node_is_named_after_its_machine_and_port() =>
        Assert.Equal(DefaultNodeName.Of(Environment.MachineName, "9080"), Read(ByName).Name);

    [Theory]
    [InlineData("local", "akka.actor.provider")]
    [InlineData("remote", $"{Remoting}.public-hostname")]
    public async Task An_embedded_node_that_has_no_ip_address_is_refused(string provider, string path)
    {
        var system = ActorSystem.Create("app", ConfigurationFactory.ParseString($$"""
            {{ByName}}
            sharded-kv.node { name = n1, data-directory = "{{_folder.Sub("data").Replace('\\', '/')}}" }
            akka { loglevel = OFF, actor.provider = {{provider}} }
            {{Remoting}} { hostname = "127.0.0.1", public-hostname = localhost, port = 0 }
            """));

        var failure = Record.Exception(() => ShardedKvExtension.Get(system));
        await system.Terminate();

        Assert.Equal(path, Assert.IsType<SettingsException>(failure).Path);
    }

    private NodeSettings Read(string text, string own = "127.0.0.1 ::1 169.254.1.1 fe80::5 10.0.0.5 fd00::5") =>
        NodeSettingsReader.Read(
            HoconParser.Parse($"sharded-kv.node.data-directory = \"{_folder.Sub("data").Replace('\\', '/')}\"\n{text}"),
            _dns.Resolver(own));
}
