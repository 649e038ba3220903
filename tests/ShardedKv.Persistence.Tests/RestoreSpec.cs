using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>Embedded clusters that lose their disks, with a directory as the target of their backups.</summary>
public abstract class RestoreSpec : IAsyncLifetime, IDisposable
{
    private protected const string On = "backup.restore-on-start = on";

    private protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private protected TestFolder Folder { get; } = new();

    private protected List<ActorSystem> Systems { get; } = [];

    private protected LinkNetwork Network { get; set; } = new();

    private protected int Disks { get; set; }

    private protected string Target => Folder.Sub("target");

    public Task InitializeAsync() => Task.FromResult(Directory.CreateDirectory(Target));

    public Task DisposeAsync() => StopAsync();

    public void Dispose()
    {
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static string Choose(string id) => $"backup.restore-on-start = \"{id}\"";

    private protected static Task<long> CountAsync(ActorSystem system) =>
        system.ActorOf(Props.Create(() => new Counter())).Ask<long>("count", Patience);

    /// <summary>Waits until the store gives such a reason for not being ready.</summary>
    private protected static async Task<string> ReasonAsync(IKvStore store, string pattern)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            var unready = await Assert.ThrowsAsync<KvUnavailableException>(
                () => store.WaitUntilReadyAsync(TimeSpan.FromMilliseconds(100)));
            if (Regex.IsMatch(unready.Message, pattern))
            {
                return unready.Message;
            }

            Assert.False(patience.IsCancellationRequested, $"Waited for '{pattern}', but: {unready.Message}");
        }
    }

    private protected async Task<BackupInfo> BackUpAndLoseAsync(ShardedKvExtension node, string owner)
    {
        await node.Store.PutAsync("owner", owner);
        var point = await node.Operator.BackUpAsync().WaitAsync(Patience);
        await LoseAsync();
        return point;
    }

    /// <summary>The next nodes start with empty data directories.</summary>
    private protected Task LoseAsync()
    {
        Disks++;
        return StopAsync();
    }

    private protected async Task StopAsync()
    {
        await Task.WhenAll(Systems.Select(system => system.Terminate()));
        Systems.Clear();
        Network = new LinkNetwork();
    }

    private protected async Task<ShardedKvExtension> ReadyAsync(string settings = "")
    {
        var node = Start(settings);
        await node.Store.WaitUntilReadyAsync(Patience);
        return node;
    }

    private protected ShardedKvExtension Start(string settings, int number = 1, int nodes = 1, string akka = "")
    {
        var directory = Folder.Sub($"disks{Disks}/n{number}");
        var config = $$"""
            {{akka}}
            sharded-kv {
              node { name = n{{number}}, data-directory = "{{directory.Replace('\\', '/')}}" }
              shards = 6
              journal.segmented-log { segment-bytes = 8MiB, write-bytes-max = 4MiB }
              backup { target = "{{Target.Replace('\\', '/')}}", interval = 36500d, write-hold-max = 1s }
              {{settings}}
            }
            """;
        return ShardedKvExtension.Get(Create($"n{number}", config, nodes));
    }

    private protected ActorSystem Create(string name, string settings, int nodes)
    {
        var founders = string.Join(',', Enumerable.Range(1, nodes).Select(number => $"\"n{number}@n{number}:1\""));
        var config = NodeSpec.Plugins + $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            sharded-kv.bootstrap.nodes = [{{founders}}]
            {{settings}}
            """;
        var system = ActorSystem.Create(
            "shop", BootstrapSetup.Create().WithConfig(config).And(Network.NodeSetup($"{name}:1")));
        Systems.Add(system);
        return system;
    }

    private sealed class Counter : ReceivePersistentActor
    {
        public Counter() => Command<string>(text => Persist(text, _ => Sender.Tell(LastSequenceNr)));

        public override string PersistenceId => "counter";
    }
}
