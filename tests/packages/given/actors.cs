global using static Given;

using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;

/// <summary>The names that the examples of actors.md assume.</summary>
public static class Given
{
    public static readonly ActorSystem system = ActorSystem.Create("shop", """
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 9101 }
        sharded-kv.node { name = n1, data-directory = "~/shop-nodes/n1" }
        sharded-kv.bootstrap.nodes = ["n1@127.0.0.1:9101"]
        """);

    public static IKvStore store => ShardedKvExtension.Get(system).Store;

    public static IActorRef region => ShardedKvExtension.Get(system).Region;
}
