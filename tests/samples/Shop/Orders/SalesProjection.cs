using ShardedKv.Persistence;

namespace Shop.Orders;

internal static class SalesProjection
{
    public const string Counts = "{sales}/product/";

    public static readonly KvProjection Definition = new("sales", OrderActor.SalesTag, async (envelope, transaction) =>
    {
        var key = Counts + ((ItemOrdered)envelope.Event).Product;
        transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
    })
    { ReadModelPrefix = Counts };
}
