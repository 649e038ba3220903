using Akka.Actor;
using ShardedKv;
using ShardedKv.Persistence;

namespace Shop.Orders;

/// <summary>Keeps the placed orders in a collection, and a reminder for each that is unpaid. A projection does both, so
/// no crash can come between an order's event and its reminder.</summary>
public static class PlacedOrders
{
    public const string Reminders = "orders";

    public static readonly KvIndex<Billing, string> ByCustomer = new("customer", billing => billing.Customer);

    public static readonly KvCollection<Billing> All = new("{billing}/orders", ByCustomer);

    /// <param name="version">Version 1 lists the deadlines in whole seconds.</param>
    public static KvProjection ProjectionIn(ActorSystem system, int version)
    {
        var reminders = KvReminders.Get(system, Reminders);
        return new("billing", OrderActor.BillingTag, async (envelope, transaction) =>
        {
            var billing = (Billing)envelope.Event;
            var (id, deadline) = (billing.OrderId, KvSchedule.At(billing.PayBy));
            var rounded = DateTimeOffset.FromUnixTimeSeconds(billing.PayBy.ToUnixTimeSeconds());
            await All.PutAsync(transaction, id, version == 0 ? billing : billing with { PayBy = rounded });
            await (billing.IsOpen()
                ? reminders.SetInAsync(transaction, id, new ExpireOrder(id), deadline)
                : reminders.CancelInAsync(transaction, id));
        })
        { ReadModelPrefix = "{billing}/", Version = version };
    }
}
