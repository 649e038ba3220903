using System.Text.Json.Serialization;

namespace Shop.Orders;

/// <summary>Every command is safe to repeat, and is answered with an <see cref="Order"/>.</summary>
public abstract record OrderCommand(string Id);

/// <param name="Line">The customer's ID for this item. If the order has it already, nothing is added.</param>
public sealed record OrderItem(string Id, string Line, string Product) : OrderCommand(Id);

public sealed record PlaceOrder(string Id, string Customer, DateTimeOffset PayBy) : OrderCommand(Id);

public sealed record PayOrder(string Id) : OrderCommand(Id);

/// <summary>A reminder sends this when the time to pay is over.</summary>
public sealed record ExpireOrder(string Id) : OrderCommand(Id);

public sealed record ShipOrder(string Id) : OrderCommand(Id);

public sealed record ShowOrder(string Id) : OrderCommand(Id);

/// <summary>An event in the journal.</summary>
public sealed record ItemOrdered(string Line, string Product);

/// <summary>An event in the journal. No items can be added after it.</summary>
public sealed record OrderShipped;

/// <summary>An event in the journal: the order was placed, was paid or has expired.</summary>
public sealed record Billing(
    string OrderId, string Customer, DateTimeOffset PayBy, bool IsPaid = false, DateTimeOffset? ExpiredAt = null)
{
    public bool IsOpen() => !IsPaid && ExpiredAt is null;
}

/// <param name="Items">In the order in which they were added.</param>
/// <param name="Billing">Null until the order is placed. No items can be added after that.</param>
public sealed record Order(
    ItemOrdered[] Items,
    bool IsShipped,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Billing? Billing = null)
{
    public bool Has(string line) => Items.Any(item => item.Line == line);
}
