using Akka.Hosting;

namespace ShardedKv.Manual.Tests.Given;

public static class EvolvingEvents
{
    public static AkkaConfigurationBuilder akka => null!;
}
