using Akka.Actor;
using Akka.Hosting;
using ShardedKv;

namespace Starter.Web_App.Carts;

public static class CartRoutes
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static void MapCarts(this WebApplication app)
    {
        app.MapGet("/carts/{id}", (string id, IRequiredActor<CartActor> carts) => AskAsync(carts, new GetCart(id)));
        app.MapPut(
            "/carts/{id}/items/{product}",
            (string id, string product, IRequiredActor<CartActor> carts) => AskAsync(carts, new AddItem(id, product)));
        app.MapGet("/products/{product}/carts", (string product, KvStore store) =>
            CartLines.All.FindAsync(store, CartLines.ByProduct.Is(product)).Select(line => line.Value.CartId));
    }

    private static async Task<IResult> AskAsync(IRequiredActor<CartActor> carts, CartCommand command)
    {
        try
        {
            var region = await carts.GetAsync();
            return Results.Ok(await region.Ask<Cart>(command, Timeout));
        }
        catch (AskTimeoutException)
        {
            // Akka.NET loses the messages that were on their way to an instance that has crashed.
            return Results.Problem("The cart did not answer in time. Send the request again.", statusCode: 503);
        }
    }
}
