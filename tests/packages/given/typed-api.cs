global using static Given;

using Akka.Actor;
using ShardedKv;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;

/// <summary>The names that the examples of typed-api.md assume.</summary>
public static class Given
{
    public static readonly ActorSystem system = ActorSystem.Create("shop", """
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 9101 }
        sharded-kv.node { name = n1, data-directory = "~/shop-nodes/n1" }
        sharded-kv.bootstrap.nodes = ["n1@127.0.0.1:9101"]
        """);

    public static IKvStore store => ShardedKvExtension.Get(system).Store;

    /// <summary>Changes a key until the process is killed, and keeps the process alive.</summary>
    public static void KeepWriting(string key) => new Thread(() =>
    {
        while (true)
        {
            store.IncrementAsync(key).Wait();
            Thread.Sleep(100);
        }
    }).Start();

    /// <summary>Prints each change from now on, and keeps the process alive.</summary>
    public static async Task ShowChangesAsync()
    {
        var changes = await store.WatchAsync("");
        new Thread(() =>
        {
            foreach (var change in changes.ToBlockingEnumerable().Where(change => !change.IsRemoved))
            {
                Console.WriteLine($"{change.Key} = {change.ValueAs<string>()}");
            }
        }).Start();
    }
}
