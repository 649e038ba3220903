using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Settings;

public sealed class FixedSettingsTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skv-settings-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Each_setting_that_was_fixed_at_creation_and_differs_at_a_restart_gives_one_warning()
    {
        const string Changed = """
            shards = 16, groups = 3, limits { key-bytes-max = 100, value-bytes-max = 1KiB, hashing = whole-key }
            """;

        var (created, again) = (await WarningsAsync("shards = 8, groups = 2"), await WarningsAsync("shards = 8"));
        var changed = await WarningsAsync(Changed);

        Assert.Empty(created);
        Assert.Empty(again);
        Assert.Equal(
            [
                Warning("shards", "16", "8"),
                Warning("groups", "3", "2"),
                Warning("limits.key-bytes-max", "100", "4096"),
                Warning("limits.value-bytes-max", "1024", "1048576"),
                Warning("limits.hashing", "whole-key", "tag"),
            ],
            changed);
    }

    [Fact]
    public async Task A_lower_replication_factor_is_said_to_remove_no_replicas()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2, groups: 1);
        var meta = await cluster.MetaAsync(0, state => !state.Configurations.IsEmpty);

        var lowered = FixedSettings.Warnings(cluster[0].Settings with { ReplicationFactor = 1 }, meta);

        Assert.Empty(FixedSettings.Warnings(cluster[0].Settings, meta));
        Assert.Matches("replication-factor.* 1 .* 2 replicas", Assert.Single(lowered));
    }

    private static string Warning(string name, string here, string created) =>
        $"sharded-kv.{name} is {here} in this node's settings, but the cluster was created with {created}. "
        + "Changing the setting does not change an existing cluster.";

    /// <summary>Runs a node until it has taken a write.</summary>
    private async Task<string[]> WarningsAsync(string settings)
    {
        var system = ActorSystem.Create("kv", ConfigurationFactory.ParseString($$"""
            akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [] }
            sharded-kv {
              node { name = n1, data-directory = "{{_directory.Replace('\\', '/')}}" }
              bootstrap.nodes = ["n1@127.0.0.1:1"]
              {{settings}}
            }
            """));
        try
        {
            var lines = new ConcurrentQueue<string>();
            var listener = system.ActorOf(Props.Create(() => new Listener(lines)));
            system.EventStream.Subscribe(listener, typeof(Warning));
            var node = ShardedKvExtension.Get(system);
            Assert.IsType<Done>(await node.Store.AskAsync(new Put(Key.FromText("k"), default), TestCluster.Patience));
            await node.StopAsync();
            await listener.Ask<ActorIdentity>(new Identify(null), TestCluster.Patience);
            return [.. lines.Where(line => line.StartsWith("sharded-kv.", StringComparison.Ordinal))];
        }
        finally
        {
            await system.Terminate();
        }
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(ConcurrentQueue<string> lines) => Receive<Warning>(line => lines.Enqueue($"{line.Message}"));
    }
}
