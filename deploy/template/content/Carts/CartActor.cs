using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Cluster;
using ShardedKv.Persistence;

namespace Starter.Web_App.Carts;

/// <summary>An ordinary persistent actor. The store is its journal.</summary>
public sealed class CartActor : ReceivePersistentActor
{
    /// <summary>Projections choose their events by a tag.</summary>
    public const string Tag = "carts";

    private Cart _cart;

    public CartActor(string id)
    {
        PersistenceId = PersistenceIdOf(id);
        _cart = new Cart(id, [], Version: 0);

        Recover<ItemAdded>(Apply);
        Command<AddItem>(add => !_cart.Products.Contains(add.Product), add =>
        {
            var added = new ItemAdded(id, add.Product);
            Persist(new Tagged(added, [Tag]), _ =>
            {
                Apply(added);
                Sender.Tell(_cart);
            });
        });

        // The other commands change nothing.
        Command<CartCommand>(_ => Sender.Tell(_cart));
    }

    public override string PersistenceId { get; }

    public static Props PropsOf(string id) => Props.Create(() => new CartActor(id));

    /// <summary>Tells the shard region which cart a message is for, and which key holds that cart's events.</summary>
    public static KvEntityMessages Messages(ActorSystem system) => KvEntityMessages.Create(
        key: id => ShardedKvPersistence.Get(system).KeyOf(PersistenceIdOf(id)),
        entityId: message => (message as CartCommand)?.CartId);

    public static string PersistenceIdOf(string id) => $"cart-{id}";

    private void Apply(ItemAdded added) =>
        _cart = _cart with { Products = [.. _cart.Products, added.Product], Version = LastSequenceNr };
}
