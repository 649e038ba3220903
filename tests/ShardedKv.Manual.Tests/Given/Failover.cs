using Akka.Actor;
using Microsoft.Extensions.Hosting;

namespace ShardedKv.Manual.Tests.Given;

public static class Failover
{
    public static HostApplicationBuilder builder => null!;

    public static ActorSystem system => null!;

    public sealed class Till : ReceiveActor;
}
