using Akka.Actor;
using Akka.Hosting;

namespace ShardedKv.Manual.Tests.Given;

public static class Persistence
{
    public static AkkaConfigurationBuilder akka => null!;

    public static ActorSystem system => null!;
}
