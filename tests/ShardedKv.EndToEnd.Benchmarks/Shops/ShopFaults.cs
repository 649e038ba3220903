using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Shops;

/// <summary>Kills, pauses and partitions shops, one fault after the other. Some faults last long enough for Akka.Cluster
/// to start a shop's entities elsewhere, so that an order can have two writers.</summary>
internal sealed class ShopFaults(ShopProcess[] shops, Random random)
{
    private static readonly string[] Kinds = ["kills", "pauses", "partitions", "lost links"];

    private readonly List<string> _done = [];

    public string Summary => string.Join(", ", _done.CountBy(kind => kind).Select(kind => $"{kind.Value} {kind.Key}"));

    /// <summary>When it completes, no fault is left.</summary>
    public async Task RunAsync(TextWriter progress, CancellationToken end)
    {
        while (await Pauses.PassAsync(random.Next(3_000, 8_000), end))
        {
            var (kind, number, milliseconds) = (Kinds[_done.Count % Kinds.Length], random.Next(shops.Length) + 1, random.Next(500, 15_000));
            await progress.WriteLineAsync($"{DateTime.Now:T} {kind}: shop {number} for {milliseconds} ms", CancellationToken.None);
            var repair = await BeginAsync(kind, number);
            await Pauses.PassAsync(milliseconds, end);
            repair();
            await Task.WhenAll(shops.Select(shop => shop.OpenAsync()));
            _done.Add(kind);
        }
    }

    /// <returns>The action that ends the fault.</returns>
    private async Task<Action> BeginAsync(string kind, int number)
    {
        var shop = shops[number - 1];
        if (kind == "kills")
        {
            await shop.EndAsync(Signals.Kill);
            return shop.Start;
        }

        if (kind == "pauses")
        {
            shop.Signal(Signals.Stop);
            return () => shop.Signal(Signals.Continue);
        }

        // Customers still reach every shop.
        var others = Enumerable.Range(1, shops.Length).Where(other => other != number).Take(kind == "partitions" ? shops.Length : 1).ToList();
        others.ForEach(other => TestNetwork.Separate(number, other));
        return () => others.ForEach(other => TestNetwork.Reconnect(number, other));
    }
}
