using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Hocon;
using ShardedKv.Actors;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Client;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Node.Hosting;
using ShardedKv.Node.Security.Identities;
using ShardedKv.Node.Settings;
using ShardedKv.Node.Tests.Security;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Node.Tests.Discovery;

/// <summary>Stand-alone nodes in this process, each at a loopback address of its own.</summary>
public sealed class DnsClusterTests : IAsyncLifetime
{
    private static readonly Key Owner = Key.FromText("owner");

    private readonly TestFolder _folder = new();
    private readonly FakeDns _dns = new();
    private readonly List<NodeHost> _hosts = [];
    private readonly int _port = FreePorts.Blocks(2).Remote;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _dns.Dispose();
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task Nodes_wait_for_the_name_and_form_a_cluster_that_others_join_past_stale_addresses()
    {
        NodeHost[] first = [await StartAsync("n1", "127.0.0.1", 2), await StartAsync("n2", "127.0.0.2", 2)];
        await UnreadyAsync(first[0], "skv does not resolve (no such host)");

        _dns.Enter("skv", "127.0.0.1 127.0.0.2 ::1");
        await ReadyAsync(first);
        await WriteAsync(first[0]);
        _dns.Enter("skv", "127.0.0.9 127.0.0.2");
        var later = await StartAsync("n3", "127.0.0.3", 2);

        await AssertWrittenAsync(later);
    }

    [SkippableFact]
    [Trait("Category", "Long")]
    public async Task A_cluster_that_was_founded_while_the_name_hid_an_older_one_stops_and_its_writes_can_be_saved()
    {
        _dns.Enter("skv", "127.0.0.1 127.0.0.2");
        NodeHost[] first = [await StartAsync("n1", "127.0.0.1", 2), await StartAsync("n2", "127.0.0.2", 2)];
        await ReadyAsync(first);
        await WriteAsync(first[0]);
        _dns.Enter("skv", "127.0.0.3 127.0.0.4");
        NodeHost[] second = [await StartAsync("n3", "127.0.0.3", 2), await StartAsync("n4", "127.0.0.4", 2)];
        await ReadyAsync(second);
        await WriteAsync(second[0], "erin");
        await Task.WhenAll(second.Select(host => host.StopAsync()));
        second = [await StartAsync("n3", "127.0.0.3", 2), await StartAsync("n4", "127.0.0.4", 2)];
        await ReadyAsync(second);

        _dns.Enter("skv", "127.0.0.1 127.0.0.2 127.0.0.3 127.0.0.4");

        await UnreadyAsync(second[0], "this node has stopped serving");
        await UnreadyAsync(second[1], "this node has stopped serving");
        await AssertWrittenAsync(first[0]);
        await AssertWrittenAsync(first[1]);

        // Earlier releases had the operator delete this file, which must keep working.
        await Task.WhenAll(second.Select(host => host.StopAsync()));
        Array.ForEach(["n3", "n4"], name => File.Delete(Path.Combine(_folder.Sub(name), "YIELDED")));
        var apart = Listing($"n3@127.0.0.3:{_port + 1}", $"n4@127.0.0.4:{_port + 1}")
            + $"akka.remote.dot-netty.tcp.port = {_port + 1}";
        second = [await StartAsync("n3", "127.0.0.3", 2, apart), await StartAsync("n4", "127.0.0.4", 2, apart)];
        await AssertWrittenAsync(second[1], "erin");
    }

    /// <summary>Akka.Remote would drop a message to the IP address of this member, which announces a host name.
    /// </summary>
    [SkippableFact]
    public async Task A_new_node_with_the_name_joins_a_cluster_that_still_has_a_list()
    {
        var list = Listing($"n1@localhost:{_port}") + "akka.remote.dot-netty.tcp.public-hostname = localhost";
        var listed = await StartAsync("n1", "127.0.0.1", 1, list);
        await ReadyAsync(listed);
        await WriteAsync(listed);
        _dns.Enter("skv", "127.0.0.1 127.0.0.2");

        var added = await StartAsync("n2", "127.0.0.2", 1);

        await AssertWrittenAsync(added);
    }

    [SkippableFact]
    [Trait("Category", "Long")]
    public async Task A_new_cluster_stops_when_the_name_reveals_an_older_one_that_answers_no_greeting()
    {
        var list = Listing($"n1@127.0.0.1:{_port}", $"n2@127.0.0.2:{_port}");
        NodeHost[] listed =
            [await StartAsync("n1", "127.0.0.1", 1, list), await StartAsync("n2", "127.0.0.2", 1, list)];
        await ReadyAsync(listed);
        await WriteAsync(listed[0]);
        _dns.Enter("skv", "127.0.0.3");
        var added = await StartAsync("n3", "127.0.0.3", 1);
        await ReadyAsync(added);

        _dns.Enter("skv", "127.0.0.1 127.0.0.2 127.0.0.3");

        await UnreadyAsync(added, "this node has stopped serving");
        await AssertWrittenAsync(listed[1]);
    }

    [Fact]
    public async Task Operators_are_told_what_a_node_without_a_cluster_waits_for_and_a_patient_one_is_served()
    {
        const string reason = "waiting for the first result of node discovery";
        using var system = SystemWith($$"""
            sharded-kv {
              node { name = n1, data-directory = "{{_folder.Sub("n1").Replace('\\', '/')}}" }
              bootstrap { dns-name = skv, node-count = 1 }
              shards = 4
            }
            akka.remote.dot-netty.tcp.port = {{_port}}
            """);
        var node = ShardedKvExtension.Get(system);
        var patient = node.ConfirmedMetaAsync(TimeSpan.FromMinutes(1));

        var change = await node.ChangeAsync(RequestId.FromText("k"), new Drain([new NodeName("n9")]), TimeSpan.Zero);
        var record = await node.ConfirmedMetaAsync(TimeSpan.Zero);
        var export = await node.ExportAsync(new ShardId(0), TimeSpan.FromMinutes(1));
        _dns.Enter("skv", "127.0.0.1");

        Assert.Contains(reason, Assert.IsType<OperationAnswer.Unknown>(change).Reason, StringComparison.Ordinal);
        Assert.Contains(reason, Assert.IsType<MetaConfirmation.NotConfirmed>(record).Reason, StringComparison.Ordinal);
        Assert.Contains(reason, Assert.IsType<ExportAnswer.Later>(export).Reason, StringComparison.Ordinal);
        Assert.IsType<MetaConfirmation.Confirmed>(await patient);
        await node.StopAsync();
    }

    [SkippableFact]
    public async Task A_node_returns_at_a_new_address_under_the_name_in_its_data_directory()
    {
        _dns.Enter("skv", "127.0.0.1 127.0.0.2");
        NodeHost[] first = [await StartAsync("n1", "127.0.0.1", 2), await StartAsync("n2", "127.0.0.2", 2)];
        await ReadyAsync(first);
        await WriteAsync(first[0]);
        await first[1].StopAsync();

        _dns.Enter("skv", "127.0.0.1 127.0.0.2 127.0.0.4");
        var moved = await StartAsync("n2", "127.0.0.4", 2, "sharded-kv.node.name = \"\"");

        await AssertWrittenAsync(moved);
        using var http = new HttpClient { BaseAddress = first[0].HttpAddress };
        var status = await http.GetStringAsync("/v1/status");
        Assert.Contains($"\"127.0.0.4:{_port}\"", status, StringComparison.Ordinal);
        Assert.DoesNotContain($"\"127.0.0.2:{_port}\"", status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_and_a_client_find_different_ports_in_srv_records()
    {
        const string service = "sharded-kv.bootstrap.dns-name = \"_skv._tcp.service.test\"\n";
        NodeHost[] nodes =
        [
            await StartAsync("n1", "127.0.0.1", 2, service),
            await StartAsync("n2", "127.0.0.1", 2, $"{service}akka.remote.dot-netty.tcp.port = {_port + 1}"),
        ];
        await UnreadyAsync(nodes[0], "_skv._tcp.service.test does not resolve");

        _dns.Enter("a.node.test", "127.0.0.1");
        _dns.Services = [("gone.node.test", _port), ("a.node.test", _port), ("a.node.test", _port + 1)];
        await ReadyAsync(nodes);
        await WriteAsync(nodes[0]);

        using var system = SystemWith(service);
        var client = ShardedKvClientNode.Get(system, new ShardedKvClientOptions());
        Assert.IsType<Found>(await client.Store.AskAsync(new Get(Owner)));
    }

    /// <summary>HTTP requests would be held back until that question has timed out.</summary>
    [Fact]
    public async Task The_question_for_the_newest_logins_is_not_lost_while_the_node_waits_for_the_name()
    {
        using var system = SystemWith($$"""
            sharded-kv {
              node { name = n1, data-directory = "{{_folder.Sub("n1").Replace('\\', '/')}}" }
              bootstrap { dns-name = skv, node-count = 1 }
              shards = 4
            }
            """);
        var lost = new ConcurrentQueue<object>();
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Collector(lost))), typeof(UnhandledMessage));
        var identities = new FirstIdentities(ShardedKvExtension.Get(system));

        _dns.Enter("skv", "127.0.0.1");
        await SecuredNodes.UntilAsync(() => Task.FromResult(identities.AreKnown));

        Assert.Empty(lost);
    }

    [Theory, InlineData("10.0.0.1"), InlineData("fd00::1")]
    public async Task A_node_that_the_listed_nodes_could_not_reach_says_so(string listed)
    {
        _dns.Enter("skv", listed);

        var node = await StartAsync("n1", "127.0.0.1", 3);

        await UnreadyAsync(node, $"such as {listed}, which cannot reach this node at 127.0.0.1");
    }

    [Fact]
    public async Task A_temporary_node_gets_all_of_a_longer_time_for_its_hand_over()
    {
        var node = await StartAsync("n1", "127.0.0.1", 3, "sharded-kv.node { temporary = on, hand-over-max = 2m }");

        Assert.Equal(TimeSpan.FromSeconds(135), node.StopTimeMax);
    }

    private static Task ReadyAsync(params NodeHost[] hosts) => Task.WhenAll(
        hosts.Select(host => SecuredNodes.UntilAsync(async () => await host.UnreadyReasonAsync() is null)));

    private static Task UnreadyAsync(NodeHost host, string reason) => SecuredNodes.UntilAsync(
        async () => (await host.UnreadyReasonAsync())?.Contains(reason, StringComparison.Ordinal) == true);

    private static string Listing(params string[] nodes) => "sharded-kv.bootstrap { dns-name = \"\", "
        + $"node-count = \"\", nodes = [\"{string.Join("\", \"", nodes)}\"] }}\n";

    private static async Task WriteAsync(NodeHost host, string owner = "dave")
    {
        using var client = new KvClient(new KvClientOptions([host.HttpAddress]));
        Assert.IsType<Done>(await client.Store.AskAsync(new Put(Owner, Encoding.UTF8.GetBytes(owner))));
    }

    private static async Task AssertWrittenAsync(NodeHost host, string owner = "dave")
    {
        await ReadyAsync(host);
        using var client = new KvClient(new KvClientOptions([host.HttpAddress]));
        var found = Assert.IsType<Found>(await client.Store.AskAsync(new Get(Owner)));
        Assert.Equal(Encoding.UTF8.GetBytes(owner), found.Value.ToArray());
    }

    private ActorSystem SystemWith(string settings)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            {{settings}}
            """);
        return ActorSystem.Create(
            NodeHost.SystemName, ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), _dns.Resolver()));
    }

    private async Task<NodeHost> StartAsync(string name, string address, int count, string more = "")
    {
        Skip.If(OperatingSystem.IsMacOS() && address != "127.0.0.1", "macOS has only one loopback address");
        var file = HoconParser.Parse($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            akka.remote.retry-gate-closed-for = 200ms
            akka.remote.dot-netty.tcp { hostname = "{{address}}", port = {{_port}} }
            sharded-kv {
              node { name = {{name}}, data-directory = "{{_folder.Sub(name).Replace('\\', '/')}}" }
              bootstrap { dns-name = skv, node-count = {{count}} }
              http.port = 0
              shards = 4
              groups = 1
            }
            {{more}}
            """);
        var host = await NodeHost.StartAsync(NodeSettingsReader.Read(file, _dns.Resolver()));
        _hosts.Add(host);
        return host;
    }

    private sealed class Collector(ConcurrentQueue<object> messages) : UntypedActor
    {
        protected override void OnReceive(object message) => messages.Enqueue(message);
    }
}
