using Akka.Actor;
using Microsoft.Extensions.Hosting;

namespace ShardedKv.Manual.Tests.Given;

public static class Failover
{
    public static HostApplicationBuilder builder => null!;

    public static ActorSystem system => null!;

    public interface ICartMessage
    {
        string CartId { get; }
    }

    public sealed class CartEntity : ReceiveActor;

    public sealed class Till : ReceiveActor;
}
