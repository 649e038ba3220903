using Akka.Actor;
using Akka.Cluster;
using Akka.MultiNode.TestAdapter;
using Akka.Remote.TestKit;
using ShardedKv.Cluster;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace Shop.Carts;

/// <summary>Carts in three processes, one of which is lost.</summary>
[Trait("Category", "Long")]
public class CartSpec : KvMultiNodeSpec
{
    private static readonly TimeSpan Try = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly string[] Ids = [.. Enumerable.Range(1, 20).Select(cart => $"{cart}")];

    private readonly IActorRef _carts;

    public CartSpec()
        : this(new ThreeNodes())
    {
    }

    protected CartSpec(ThreeNodes config)
        : base(config, typeof(CartSpec))
    {
        Cluster.Get(Sys).Join(Node(Roles[0]).Address);
        _carts = KvSharding.Start(Sys, "carts", id => Props.Create(() => new CartActor(id, Store)), AddProduct.ToCart);
    }

    [MultiNodeFact]
    public async Task Carts_outlive_the_process_that_they_are_in()
    {
        await AwaitServingAsync();
        EnterBarrier("open");
        await RunOnAsync(() => AddToAllAsync("1", "book"), Roles[0]);
        EnterBarrier("filled");

        await RunOnAsync(() => TestConductor.Exit(Roles[2], 0), Roles[0]);
        EnterBarrier("lost");

        await RunOnAsync(() => AddToAllAsync("2", "pen"), Roles[1]);
        EnterBarrier("filled again");
        Assert.All(await Task.WhenAll(Ids.Select(ProductsAsync)), products => Assert.Equal(["book", "pen"], products));

        // Who is done first would end, and one process alone has no majority.
        EnterBarrier("read");
    }

    /// <summary>Sends the same until it is answered: a message to a cart whose process is gone has no answer.</summary>
    private Task AddToAllAsync(string line, string product) => AwaitAssertAsync(
        async () => Assert.All(
            await Task.WhenAll(Ids.Select(cart => _carts.Ask<AddReply>(new AddProduct(cart, line, product), Try))),
            reply => Assert.IsType<Added>(reply)),
        Patience);

    private async Task<IEnumerable<string>> ProductsAsync(string cart) =>
        Cart.FromJson(Assert.IsType<Found>(await Store.AskAsync(new Get(Cart.KeyOf(cart)))).Value).Products.Values;
}
