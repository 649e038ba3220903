using System.Globalization;
using Akka.Persistence.Query;

namespace ShardedKv.Persistence.Tests.Model;

internal enum Happening
{
    /// <summary>The customer places an order, which gets a reminder.</summary>
    Placed,

    /// <summary>The order of the event before this one is paid, if there is one. That cancels its reminder.</summary>
    Paid,

    /// <summary>All of the customer's orders are marked. The handler finds them by an index.</summary>
    Blocked,
}

/// <param name="BlockedBy">The number of the last event that has marked it, or 0.</param>
internal sealed record ModelOrder(string Customer, long Number, long BlockedBy);

/// <summary>The application of <see cref="ProjectionModelTests"/>. Each customer is a persistence ID.</summary>
internal static class ModelShop
{
    public const string Projection = "shop";

    public static readonly TimeSpan TimeToPay = TimeSpan.FromDays(1);

    public static readonly KvIndex<ModelOrder, string> ByCustomer = new("customer", order => order.Customer);

    /// <summary>It is dropped and built again while the projection runs.</summary>
    public static readonly KvIndex<ModelOrder, long> ByBlock = new("block", order => order.BlockedBy);

    public static readonly KvCollection<ModelOrder> Orders = new("log/orders", ByCustomer, ByBlock);

    public static string NameOf(string customer, long number) => $"{customer}/{number:D4}";

    public static long[] NumbersIn(string? log) => Array.ConvertAll(
        (log ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries),
        number => long.Parse(number, CultureInfo.InvariantCulture));

    public static async Task HandleAsync(EventEnvelope envelope, KvTransaction transaction, KvReminders reminders)
    {
        var (customer, number) = (envelope.PersistenceId, envelope.SequenceNr);
        await ProjectionSpec.AppendAsync(envelope, transaction);
        switch (Enum.Parse<Happening>((string)envelope.Event))
        {
            case Happening.Placed:
                await Orders.PutAsync(transaction, NameOf(customer, number), new(customer, number, 0));
                await reminders.SetInAsync(transaction, NameOf(customer, number), "pay", KvSchedule.After(TimeToPay));
                break;
            case Happening.Paid:
                await reminders.CancelInAsync(transaction, NameOf(customer, number - 1));
                break;
            default:
                await foreach (var found in Orders.FindAsync(transaction, ByCustomer.Is(customer)))
                {
                    await Orders.PutAsync(transaction, found.Key, found.Value with { BlockedBy = number });
                }

                break;
        }
    }

    /// <summary>The orders that these events of a customer make, without any store.</summary>
    public static IEnumerable<ModelOrder> Recount(string customer, List<Happening> events, long[] numbers)
    {
        var lastBlock = numbers.LastOrDefault(number => events[(int)number - 1] == Happening.Blocked);
        return from number in numbers
               where events[(int)number - 1] == Happening.Placed
               select new ModelOrder(customer, number, lastBlock > number ? lastBlock : 0);
    }
}
