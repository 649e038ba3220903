using Akka.Actor;
using Microsoft.Extensions.Hosting;

namespace ShardedKv.Manual.Tests.Given;

public static class ClusterSharding
{
    public static HostApplicationBuilder builder => null!;

    public interface ICartMessage
    {
        string CartId { get; }
    }

    public sealed class CartEntity : ReceiveActor;
}
