using System.Collections.Immutable;
using Akka.Event;
using Hocon;
using ShardedKv.Node.Settings;

namespace ShardedKv.Node.Tests.Settings;

/// <summary>Settings that a node runs with, though they contradict each other or nobody reads them.</summary>
public class SettingsWarningsTests
{
    private const string Node = "sharded-kv { node { name = n1, data-directory = d }, bootstrap.nodes = [\"n1@127.0.0.1:9080\", \"n2@127.0.0.1:9081\"] }\n";

    [Theory]
    [InlineData(
        "akka.remot.dot-netty.tcp.port = 24090",
        "akka.remot.dot-netty.tcp.port: this setting is unknown and has no effect; "
        + "did you mean akka.remote.dot-netty.tcp.port?")]
    [InlineData(
        "akka.remote.maximum-frame-size = 1MiB",
        "akka.remote.maximum-frame-size: this setting is unknown and has no effect; "
        + "did you mean akka.remote.dot-netty.tcp.maximum-frame-size?")]
    [InlineData("akka.colour = red", "akka.colour: this setting is unknown and has no effect.")]
    [InlineData(
        "shardedkv.http.port = 1", "shardedkv: this section is unknown and has no effect; did you mean sharded-kv?")]
    [InlineData("aka.loglevel = INFO", "aka: this section is unknown and has no effect; did you mean akka?")]
    public void What_nobody_reads_is_named_with_what_was_probably_meant(string line, string warning) =>
        Assert.Equal(warning, Assert.Single(Warnings(Node + line)));

    /// <summary>Sections and names that are the writer's to choose, and everything beside the program's own sections.</summary>
    [Theory]
    [InlineData("hosts.n1 = a, data = b, base-port = 3, my-app { akka.remot = 1 }")]
    [InlineData("akka.actor { serializers.mine = \"T, A\", serialization-bindings.\"T, A\" = mine, deployment.\"/a/b\".dispatcher = x }")]
    [InlineData("akka.actor.default-dispatcher { executor = fork-join-executor, fork-join-executor.parallelism-max = 4, throughput-deadline-time = 1ms }")]
    [InlineData("akka.remote.default-remote-dispatcher.fork-join-executor.parallelism-min = 4")]
    [InlineData("akka { loggers-dispatcher = akka.my-threads, my-threads { type = PinnedDispatcher } }")]
    [InlineData("akka.persistence.journal { plugin = akka.persistence.journal.mine, mine.class = \"T, A\" }")]
    [InlineData("akka.persistence.journal-plugin-fallback { replay-filter.mode = fail, event-adapters.a = \"T, A\" }")]
    [InlineData("akka { log-dead-letters = off, coordinated-shutdown.phases.mine.timeout = 3s }")]
    public void What_somebody_may_read_is_no_cause_for_a_warning(string line) => Assert.Empty(Warnings(Node + line));

    [Theory]
    [InlineData("akka.remote.dot-netty.tcp.port = 24090", "sharded-kv.bootstrap.nodes has n1 at 127.0.0.1:9080, but akka.remote.dot-netty.tcp has it at 127.0.0.1:24090")]
    [InlineData("akka.remote.dot-netty.tcp.hostname = localhost", "sharded-kv.bootstrap.nodes has n1 at 127.0.0.1:9080, but akka.remote.dot-netty.tcp has it at localhost:9080")]
    [InlineData(
        "sharded-kv.node.name = n4",
        "sharded-kv.bootstrap.nodes has n1 at 127.0.0.1:9080, but this node, n4, listens there")]
    [InlineData("sharded-kv.bootstrap.nodes = [\"n1@127.0.0.1:9080\", \"n2@h:1\", \"n3@h:1\"]", "sharded-kv.bootstrap.nodes has n2 and n3 at the same address, h:1")]
    public void An_address_that_is_not_the_nodes_is_named(string line, string warning) =>
        Assert.StartsWith(warning, Assert.Single(Warnings(Node + line)), StringComparison.Ordinal);

    [Fact]
    public void What_others_are_told_to_connect_to_is_the_address() => Assert.Empty(Warnings(
        Node + "akka.remote.dot-netty.tcp { hostname = 0.0.0.0, port = 1234, public-hostname = 127.0.0.1, public-port = 9080 }"));

    [Theory]
    [InlineData("warn", LogLevel.WarningLevel)]
    [InlineData("Warning", LogLevel.WarningLevel)]
    [InlineData("trace", LogLevel.DebugLevel)]
    [InlineData("information", LogLevel.InfoLevel)]
    [InlineData("fatal", LogLevel.ErrorLevel)]
    public void Levels_may_be_written_as_elsewhere(string word, LogLevel level)
    {
        var settings = Read($"{Node}akka {{ loglevel = {word}, stdout-loglevel = {word} }}");

        Assert.Equal(level, Logging.LogLevelFor(settings.Akka.GetString("akka.loglevel")));
        Assert.Equal(level, Logging.LogLevelFor(settings.Akka.GetString("akka.stdout-loglevel")));
    }

    [Theory]
    [InlineData("off"), InlineData("OFF"), InlineData("none")]
    public void The_log_may_be_off(string word) => Assert.Equal("OFF", Read($"{Node}akka.loglevel = {word}").Akka.GetString("akka.loglevel"));

    private static ImmutableArray<string> Warnings(string text) => Read(text).Warnings;

    private static NodeSettings Read(string text) => NodeSettingsReader.Read(HoconParser.Parse(text));
}
