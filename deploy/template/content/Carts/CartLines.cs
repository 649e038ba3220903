using Akka.Actor;
using Akka.Hosting;
using ShardedKv;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

namespace Starter.Web_App.Carts;

public sealed record CartLine(string CartId, string Product);

/// <summary>A read model that finds carts by product. Its projection applies each event exactly once, shortly after
/// the event was persisted.</summary>
public static class CartLines
{
    public const string ProjectionName = "cart-lines";

    public static readonly KvIndex<CartLine, string> ByProduct = new("product", line => line.Product);

    // Names that have the same text in braces lie in one shard. With the projection's name there, it is fastest.
    public static readonly KvCollection<CartLine> All = new("{cart-lines}/all", ByProduct);

    // A rebuild replaces the keys and collections whose names have this prefix.
    private static readonly KvProjection Projection = new(ProjectionName, CartActor.Tag, async (stored, transaction) =>
    {
        if (stored.Event is ItemAdded added)
        {
            var id = $"{stored.PersistenceId}/{stored.SequenceNr}";
            await All.PutAsync(transaction, id, new CartLine(added.CartId, added.Product));
        }
    })
    { ReadModelPrefix = "{cart-lines}/" };

    /// <summary>Waits until the lines have everything that this cart has.</summary>
    public static Task WaitForAsync(ActorSystem system, Cart cart, TimeSpan timeout) => ShardedKvPersistence.Get(system)
        .Projections.WaitForEventAsync(ProjectionName, CartActor.PersistenceIdOf(cart.Id), cart.Version, timeout);

    public static AkkaConfigurationBuilder WithCartLines(this AkkaConfigurationBuilder akka) =>
        akka.WithCollection(All).WithProjection(Projection);
}
