using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Cluster;
using ShardedKv.Persistence;

namespace Shop.Orders;

/// <summary>An event-sourced order. It is an ordinary persistent actor, whose journal is the store.</summary>
public sealed class OrderActor : ReceivePersistentActor
{
    public const string SalesTag = "sales";
    public const string BillingTag = "billing";

    private readonly int _snapshotEvery;
    private Order _order = new([], IsShipped: false);

    /// <param name="snapshotEvery">After so many events it saves a snapshot, and deletes them. 0 means never.</param>
    public OrderActor(string id, int snapshotEvery)
    {
        (PersistenceId, _snapshotEvery) = (PersistenceIdOf(id), snapshotEvery);
        Recover<SnapshotOffer>(offer => _order = (Order)offer.Snapshot);
        Recover<ItemOrdered>(Apply);
        Recover<Billing>(Apply);
        Recover<OrderShipped>(Apply);
        Command<OrderItem>(
            item => _order is { IsShipped: false, Billing: null } && !_order.Has(item.Line),
            item => Store(new ItemOrdered(item.Line, item.Product), SalesTag));
        Command<PlaceOrder>(
            _ => _order is { IsShipped: false, Items.Length: > 0, Billing: null },
            place => Store(new Billing(id, place.Customer, place.PayBy), BillingTag));
        Command<PayOrder>(IsUnpaid, _ => Store(_order.Billing! with { IsPaid = true }, BillingTag));
        Command<ExpireOrder>(IsUnpaid, _ => Store(_order.Billing! with { ExpiredAt = DateTime.UtcNow }, BillingTag));
        Command<ShipOrder>(
            _ => _order is { IsShipped: false, Items.Length: > 0, Billing: null or { IsPaid: true } },
            _ => Store(new OrderShipped()));

        // The journal keeps the deleted events for the projections.
        Command<SaveSnapshotSuccess>(saved =>
        {
            DeleteMessages(saved.Metadata.SequenceNr);
            DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
        });
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteSnapshotsSuccess>(_ => { });

        // The other commands change nothing.
        Command<OrderCommand>(_ => Sender.Tell(_order));
    }

    public override string PersistenceId { get; }

    public static string PersistenceIdOf(string id) => $"order-{id}";

    public static Props PropsOf(string id, int snapshotEvery) => Props.Create(() => new OrderActor(id, snapshotEvery));

    /// <summary>Runs each order on the node that leads the shard with its events.</summary>
    public static KvEntityMessages BesideItsEvents(ActorSystem system) => KvEntityMessages.Create(
        id => ShardedKvPersistence.Get(system).KeyOf(PersistenceIdOf(id)), message => (message as OrderCommand)?.Id);

    private bool IsUnpaid(OrderCommand command) => _order.Billing?.IsOpen() == true;

    private void Store(object happened, params string[] tags) => Persist(new Tagged(happened, tags), _ =>
    {
        Apply(happened);
        Sender.Tell(_order);
        if (_snapshotEvery > 0 && LastSequenceNr % _snapshotEvery == 0)
        {
            SaveSnapshot(_order);
        }
    });

    private void Apply(object happened) => _order = happened switch
    {
        ItemOrdered item => _order with { Items = [.. _order.Items, item] },
        Billing billing => _order with { Billing = billing },
        OrderShipped => _order with { IsShipped = true },
        _ => _order,
    };
}
