namespace Shop.Orders;

/// <summary>Every command is safe to repeat, and is answered with an <see cref="Order"/>.</summary>
public abstract record OrderCommand(string Id);

/// <param name="Line">The customer's ID for this item. If the order has it already, nothing is added.</param>
public sealed record OrderItem(string Id, string Line, string Product) : OrderCommand(Id);

public sealed record ShipOrder(string Id) : OrderCommand(Id);

public sealed record ShowOrder(string Id) : OrderCommand(Id);

/// <summary>An event in the journal.</summary>
public sealed record ItemOrdered(string Line, string Product);

/// <summary>An event in the journal. No items can be added after it.</summary>
public sealed record OrderShipped;

/// <param name="Items">In the order in which they were added.</param>
public sealed record Order(ItemOrdered[] Items, bool IsShipped)
{
    public bool Has(string line) => Items.Any(item => item.Line == line);
}
