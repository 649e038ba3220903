using Akka.Actor;
using Akka.Hosting;

namespace ShardedKv.Manual.Tests.Given;

public static class Projections
{
    public static AkkaConfigurationBuilder akka => null!;

    public static ActorSystem system => null!;

    public static Func<object, CancellationToken, Task> SendAsync => null!;

    public sealed record ItemOrdered(string Product);
}
