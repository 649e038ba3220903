using Akka.Actor;
using Akka.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using ShardedKv;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;

namespace Shop.Orders;

/// <summary>The HTTP routes for orders and their read models.</summary>
internal static class OrderRoutes
{
    private const int TriesMax = 10;

    private static readonly TimeSpan Try = TimeSpan.FromSeconds(1);

    public static void MapOrders(this IEndpointRouteBuilder app)
    {
        var orders = app.MapGroup("/orders/{id:maxlength(64)}");
        orders.MapPut("/{line:maxlength(64)}/{product:maxlength(64)}", AddAsync);
        orders.MapPost("/checkout/{customer:maxlength(64)}", PlaceAsync);
        orders.MapPost("/payment", PayAsync);
        orders.MapPost("/shipment", ShipAsync);
        orders.MapGet("", ShowAsync);
        orders.MapGet("/events", EventsOf);
        app.MapGet("/sales", SalesAsync);
        app.MapPost("/sales/rebuild", RebuildSalesAsync);
        app.MapGet("/customers/{customer}/orders", (string customer, IKvStore store) =>
            PlacedOrders.All.FindAsync(store, PlacedOrders.ByCustomer.Is(customer)).Select(found => found.Value));
    }

    private static Task<IResult> AddAsync(string id, string line, string product, IRequiredActor<OrderActor> orders) => AskAsync(
        orders,
        new OrderItem(id, line, product),
        order => DoneIf(order.Has(line), "The order has been placed or shipped."));

    private static Task<IResult> PlaceAsync(
        string id, string customer, IRequiredActor<OrderActor> orders, IConfiguration settings) => AskAsync(
        orders,
        new PlaceOrder(id, customer, DateTimeOffset.UtcNow + settings.GetValue("TimeToPay", TimeSpan.FromMinutes(1))),
        order => DoneIf(order.Billing?.Customer == customer, "The order is empty, shipped or not yours."));

    private static Task<IResult> PayAsync(string id, IRequiredActor<OrderActor> orders) => AskAsync(
        orders,
        new PayOrder(id),
        order => DoneIf(order.Billing is { IsPaid: true }, "The order has expired, or was not placed."));

    private static Task<IResult> ShipAsync(string id, IRequiredActor<OrderActor> orders) =>
        AskAsync(orders, new ShipOrder(id), order =>
            order.Items is [] ? Results.NotFound() : DoneIf(order.IsShipped, "The order is not paid."));

    private static IResult DoneIf(bool isDone, string otherwise) =>
        isDone ? Results.NoContent() : Results.Problem(otherwise, statusCode: StatusCodes.Status409Conflict);

    private static Task<IResult> ShowAsync(string id, IRequiredActor<OrderActor> orders) =>
        AskAsync(orders, new ShowOrder(id), order => order.Items.Length > 0 ? Results.Ok(order) : Results.NotFound());

    private static async Task<Dictionary<string, int>> SalesAsync(IKvStore store, CancellationToken gone) =>
        await store.WithPrefix(SalesProjection.Counts).ScanAsync<int>("", gone)
            .ToDictionaryAsync(count => count.Key, count => count.Value, cancellationToken: gone);

    /// <summary>Lists the kinds of an order's events since its last snapshot.</summary>
    private static IAsyncEnumerable<string> EventsOf(string id, ActorSystem system) => ShardedKvPersistence.Get(system)
        .ReadJournal.CurrentEventsByPersistenceId(OrderActor.PersistenceIdOf(id), 0, long.MaxValue)
        .Select(envelope => envelope.Event.GetType().Name)
        .RunAsAsyncEnumerable(system.Materializer());

    private static async Task<IResult> RebuildSalesAsync(ActorSystem system)
    {
        try
        {
            await ShardedKvPersistence.Get(system).Projections.RebuildAsync(SalesProjection.Name);
            return Results.Accepted();
        }
        catch (InvalidOperationException refused)
        {
            return DoneIf(false, refused.Message);
        }
    }

    // Akka.Cluster.Sharding can drop a message while an order moves to another host. Every command is safe to repeat.
    private static async Task<IResult> AskAsync(IRequiredActor<OrderActor> orders, OrderCommand command, Func<Order, IResult> answer)
    {
        for (var tries = 0; tries < TriesMax; tries++)
        {
            try
            {
                return answer(await orders.ActorRef.Ask<Order>(command, Try));
            }
            catch (AskTimeoutException)
            {
            }
        }

        return Results.Problem(
            "The order did not answer. It is safe to send the request again.",
            statusCode: StatusCodes.Status503ServiceUnavailable);
    }
}
