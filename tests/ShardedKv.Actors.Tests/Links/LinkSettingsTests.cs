using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>What a settings file that says nothing of links makes of its remoting address, and what the section changes.</summary>
public sealed class LinkSettingsTests
{
    [Theory]
    [InlineData(9_080, 10_080)]
    [InlineData(64_535, 65_535)]
    [InlineData(64_536, 63_536)]
    [InlineData(0, 0)]
    public void The_port_stands_a_thousand_from_the_remoting_port(int remoting, int port)
    {
        var settings = Read($$"""akka.remote.dot-netty.tcp { hostname = "10.0.0.1", port = {{remoting}} }""");

        Assert.Equal((port, false, null), (settings.Port, settings.IsPortFixed, settings.PublicPort));
    }

    [Theory]
    [InlineData("""akka.remote.dot-netty.tcp { hostname = "10.0.0.1" }""", "10.0.0.1", "10.0.0.1")]
    [InlineData("""akka.remote.dot-netty.tcp { hostname = "0.0.0.0", public-hostname = "n1.example" }""", "0.0.0.0", "n1.example")]
    [InlineData("""akka.remote.dot-netty.tcp { hostname = "", public-hostname = "" }""", "0.0.0.0", "127.0.0.1")]
    [InlineData("""akka.remote.dot-netty.tcp { hostname = "10.0.0.1" } sharded-kv.links.host = "10.1.0.1" """, "10.1.0.1", "10.1.0.1")]
    [InlineData("""akka.remote.dot-netty.tcp { hostname = "10.0.0.1" } sharded-kv.links.host = "::" """, "::", "10.0.0.1")]
    [InlineData("""akka.remote.dot-netty.tcp { hostname = "10.0.0.1" } sharded-kv.links.public-host = "n1.example" """, "10.0.0.1", "n1.example")]
    [InlineData("akka.remote.enabled-transports = [my.transport]", "127.0.0.1", "127.0.0.1")]
    public void Links_are_where_remoting_is_unless_the_section_says_otherwise(string config, string host, string publicHost)
    {
        var settings = Read(config);

        Assert.Equal((host, publicHost), (settings.Host, settings.PublicHost));
    }

    [Theory]
    [InlineData("n2.example", "n2.example"), InlineData("[fd00::1]", "fd00::1"), InlineData("0.0.0.0", "10.0.0.1")]
    public void A_running_system_announces_its_links_at_the_host_of_its_provider(string provided, string publicHost)
    {
        var settings = Read(
            """akka.remote.dot-netty.tcp { hostname = "10.0.0.1", public-hostname = "n1.example", port = 9080 }""",
            new Address("akka.tcp", "shop", provided, 19_080));

        Assert.Equal(("10.0.0.1", 10_080, publicHost), (settings.Host, settings.Port, settings.PublicHost));
    }

    [Fact]
    public void A_port_that_the_section_names_is_the_only_one_that_will_do()
    {
        var settings = Read("sharded-kv.links { port = 7000, public-port = 17000 }");

        Assert.Equal((7_000, true, 17_000), (settings.Port, settings.IsPortFixed, settings.PublicPort));
    }

    [Theory]
    [InlineData("host", "10.0.0.1:7000")]
    [InlineData("public-host", "n 1")]
    [InlineData("port", "65536")]
    [InlineData("port", "any")]
    [InlineData("public-port", "0")]
    public void A_bad_value_is_refused_by_its_full_path(string key, string value)
    {
        var refused = Assert.Throws<SettingsException>(() => Read($"sharded-kv.links.{key} = \"{value}\""));

        Assert.Equal($"sharded-kv.links.{key}", refused.Path);
    }

    private static LinkSettings Read(string config, Address? running = null) => LinkSettings.Read(
        ConfigurationFactory.ParseString(config)
        .WithFallback(ConfigurationFactory.ParseString("""akka.remote { enabled-transports = ["akka.remote.dot-netty.tcp"], dot-netty.tcp { hostname = "", port = 2552 } }"""))
        .WithFallback(ShardedKvSettings.Defaults), running);
}
