using Akka.Hosting;
using ShardedKv.Persistence;

namespace Starter.Web_App.Carts;

public sealed record ItemAdded(string CartId, string Product);

public static class CartEvents
{
    /// <summary>Events and snapshots are stored as JSON under these names. You can rename and move their classes, but
    /// keep these names and those of the properties.</summary>
    public static AkkaConfigurationBuilder WithCartEvents(this AkkaConfigurationBuilder akka) =>
        akka.WithEventTypes(types => types.Add<ItemAdded>("cart-item-added"));
}
