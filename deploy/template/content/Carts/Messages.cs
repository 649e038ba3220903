namespace Starter.Web_App.Carts;

/// <summary>A message to one cart. The shard region finds the cart by its ID, on whichever instance it runs.</summary>
public abstract record CartCommand(string CartId);

/// <summary>Adds a product unless the cart has it, so the command is safe to repeat after a timeout.</summary>
public sealed record AddItem(string CartId, string Product) : CartCommand(CartId);

public sealed record GetCart(string CartId) : CartCommand(CartId);

/// <summary>The answer to every command.</summary>
/// <param name="Version">The sequence number of the cart's last event.</param>
public sealed record Cart(string Id, string[] Products, long Version);
