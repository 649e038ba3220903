using Akka.Actor;
using Akka.Hosting;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;

namespace ShardedKv.Manual.Tests.Given;

public static class Reminders
{
    public static AkkaConfigurationBuilder akka => null!;

    public static ActorSystem system => null!;

    public static IKvStore store => null!;

    public static KvReminders reminders => null!;

    public sealed record ExpireOrder(string Id);

    public sealed record Charge(string Id, string? PaymentId = null);

    public sealed class OrderActor;
}
