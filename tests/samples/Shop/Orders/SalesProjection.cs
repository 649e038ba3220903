using ShardedKv.Persistence;

namespace Shop.Orders;

internal static class SalesProjection
{
    public const string Name = "sales";
    public const string Counts = "{sales}/product/";

    /// <param name="version">Version 1 counts "Book" and "book" apart, and version 2 has corrected that. An application
    /// has only its newest handler, but the sample has both, so that you can try a release and its rollback.</param>
    public static KvProjection Of(int version) => new(Name, OrderActor.SalesTag, async (envelope, transaction) =>
    {
        var product = ((ItemOrdered)envelope.Event).Product;
        var key = Counts + (version == 1 ? product : product.ToLowerInvariant());
        transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
    })
    { ReadModelPrefix = Counts, Version = version };
}
