using System.Globalization;
using Akka.Persistence.Query;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Tests.Model;

internal enum Happening
{
    /// <summary>The customer places an order, which gets a reminder.</summary>
    Placed,

    /// <summary>The order of the event before this one is paid, if there is one. That cancels its reminder.</summary>
    Paid,

    /// <summary>All of the customer's orders are marked. The handler finds them by an index.</summary>
    Blocked,

    /// <summary>All counters rise, which does not fit into a transaction.</summary>
    Large,
}

/// <param name="Turn">How many events there had been with the customer's last one. A rebuild gives other turns.</param>
internal sealed record ModelCustomer(int Turn);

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

    public static readonly KvIndex<ModelCustomer, int> ByTurn = new("turn", one => one.Turn) { IsUnique = true };

    public static readonly KvCollection<ModelCustomer> Customers = new("log/customers", ByTurn);

    /// <summary>All slices share them. Every event raises the first one, and a large event all.</summary>
    public static readonly string[] Counters = [.. Enumerable.Range(0, 520).Select(one => $"log/counter/{one:D3}")];

    public static bool IsCounter(Key key) => key.Span.IndexOf("log/counter/"u8) >= 0;

    public static string NameOf(string customer, long number) => $"{customer}/{number:D4}";

    public static long[] NumbersIn(string? log) => Array.ConvertAll(
        (log ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries),
        number => long.Parse(number, CultureInfo.InvariantCulture));

    public static async Task HandleAsync(EventEnvelope envelope, KvTransaction transaction, KvReminders reminders)
    {
        var (customer, number) = (envelope.PersistenceId, envelope.SequenceNr);
        await ProjectionSpec.AppendAsync(envelope, transaction);
        var happening = Enum.Parse<Happening>((string)envelope.Event);
        foreach (var counter in Counters.Take(happening == Happening.Large ? Counters.Length : 1))
        {
            transaction.Put(counter, await transaction.GetAsync<int>(counter) + 1);
        }

        await Customers.PutAsync(transaction, customer, new(await transaction.GetAsync<int>(Counters[0])));
        switch (happening)
        {
            case Happening.Placed:
                await Orders.PutAsync(transaction, NameOf(customer, number), new(customer, number, 0));
                await reminders.SetInAsync(transaction, NameOf(customer, number), "pay", KvSchedule.After(TimeToPay));
                break;
            case Happening.Paid:
                await reminders.CancelInAsync(transaction, NameOf(customer, number - 1));
                break;
            case Happening.Blocked:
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
