using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.TestKit;

namespace ShardedKv.Manual.Tests.Given;

public static class Testing
{
    public static ActorSystem Sys => null!;

    public static IServiceCollection services => null!;

    public static KvTestNodeStart start => null!;

    public static AkkaConfigurationBuilder WithCart(this AkkaConfigurationBuilder builder) => builder;

    public sealed class CartActor(IActorRef store, string id) : ReceiveActor
    {
        public override string ToString() => $"{id} in {store}";
    }
}
