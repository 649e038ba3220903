using Akka.Actor;
using Akka.Hosting;
using ShardedKv;

namespace Starter.Web_App.Carts;

public static class CartRoutes
{
    // Persistence IDs and indexed fields can have 1,024 bytes. Check input before it becomes an event, because a
    // projection stops at an event that it cannot apply.
    private const int NameLengthMax = 200;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static void MapCarts(this WebApplication app)
    {
        var routes = app.MapGroup("").AddEndpointFilter(async (call, next) =>
            call.Arguments.Any(argument => argument is string { Length: > NameLengthMax })
                ? Results.Problem($"IDs and products can have up to {NameLengthMax} characters.", statusCode: 400)
                : await next(call));

        routes.MapGet("/carts/{id}", (string id, ActorSystem system) => AskAsync(system, new GetCart(id)));
        routes.MapPut(
            "/carts/{id}/items/{product}",
            (string id, string product, ActorSystem system) => AskAsync(system, new AddItem(id, product)));
        routes.MapGet("/products/{product}/carts", (string product, KvStore store) =>
            CartLines.All.FindAsync(store, CartLines.ByProduct.Is(product)).Select(line => line.Value.CartId));
    }

    private static async Task<IResult> AskAsync(ActorSystem system, CartCommand command)
    {
        try
        {
            // This throws if Program.cs has not registered the actor.
            var cart = await ActorRegistry.For(system).Get<CartActor>().Ask<Cart>(command, Timeout);
            if (command is AddItem)
            {
                // The product's list of carts has the item as soon as this request has returned.
                await CartLines.WaitForAsync(system, cart, Timeout);
            }

            return Results.Ok(cart);
        }
        catch (TimeoutException)
        {
            return Results.Problem(
                "The item is stored, but the lists do not show it yet. It is safe to try again.", statusCode: 503);
        }
        catch (AskTimeoutException)
        {
            // Akka.NET loses the messages that were on their way to an instance that has crashed.
            return Results.Problem(
                "The cart did not answer in time. Try again. If it keeps failing, the log says why.", statusCode: 503);
        }
    }
}
