using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.Status;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>The settings of the nodes in a <see cref="ReplacementsRun"/>. All use the same port, each on a loopback
/// address of its own. Names and addresses have a fixed length, so that they do not change the sizes.</summary>
internal sealed record ReplacementCluster(string Folder, int Port)
{
    public const int Founders = 3;

    /// <summary>The number of the node that is never replaced.</summary>
    public const int Survivor = 1;

    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        var since = Stopwatch.StartNew();
        while (!await holds())
        {
            if (since.Elapsed > WaitMax)
            {
                throw new TimeoutException($"Waited {WaitMax} in vain for {what}.");
            }

            await Task.Delay(Pause);
        }
    }

    public static Task ReadyAsync(ShardedKvExtension node) =>
        UntilAsync("a node to be ready", async () => await node.HealthAsync() is NodeHealth.Serving);

    public string DirectoryOf(int number) => Path.Combine(Folder, NameOf(number));

    public string ContactOf(int number) => $"{NameOf(number)}@{HostOf(number)}:{Port}";

    /// <param name="number">0 is for the client node.</param>
    /// <remarks>Logs and memtables are small, because their growth up to the default limits would hide a leak.
    /// </remarks>
    public ActorSystem CreateSystem(int number)
    {
        var contacts = Enumerable.Range(Survivor, number <= Founders ? Founders : 1).Select(ContactOf);
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = ERROR
              actor.provider = remote
              remote.dot-netty.tcp { hostname = "{{HostOf(number)}}", port = {{Port}} }
            }
            sharded-kv {
              node { name = {{NameOf(number)}}, data-directory = "{{DirectoryOf(number)}}" }
              bootstrap.nodes = ["{{string.Join("\", \"", contacts)}}"]
              peer { hello-interval = 250ms, silence-max = 2s }
              replica.compaction { entries-min = 32, tail-entries-max = 16 }
              store.memtable-age = 1s
              journal.segmented-log { segment-bytes = 5MiB, write-bytes-max = 4MiB }
            }
            """);
        return ActorSystem.Create("kv", config.WithFallback(ShardedKvExtension.DefaultConfig()));
    }

    private static string NameOf(int number) => $"n{number:0000}";

    private static string HostOf(int number) => $"127.1.{100 + (number / 100)}.{100 + (number % 100)}";
}
