using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Shops;

namespace ShardedKv.EndToEnd.Benchmarks.Failover;

/// <summary>The shop's processes, each with <see cref="ShopProbes"/>. Members are numbered from 1.</summary>
internal sealed class ProbedShops(FailoverOptions options, string folder) : IDisposable
{
    private const int Entities = 6;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(10) };

    /// <summary>Akka's own defaults, but with a resolver that waits 5 s instead of 20.</summary>
    private static readonly string[] Resolver =
    [
        "--Store:Settings:failover.enabled=off",
        "--Akka:cluster:downing-provider-class=Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster",
        "--Akka:cluster:split-brain-resolver:stable-after=5s",
        "--Akka:cluster:gossip-interval=1s",
        "--Akka:cluster:leader-actions-interval=1s",
        "--Akka:cluster:sharding:retry-interval=2s",
        "--Akka:cluster:sharding:use-lease=",
        "--Akka:cluster:singleton:use-lease=",
        "--Akka:cluster:singleton-proxy:singleton-identification-interval=1s",
    ];

    // A member that is back gets entities again before the next fault.
    private readonly ShopProcess[] _shops = [.. Enumerable.Range(1, options.Members).Select(number => new ShopProcess(
        number, options.Members, folder, [ShopProbes.Setting, "--Akka:cluster:sharding:rebalance-interval=2s", .. options.UsesResolver ? Resolver : []]))];

    public IEnumerable<int> Numbers => Enumerable.Range(1, _shops.Length);

    public ShopProcess this[int member] => _shops[member - 1];

    public static IEnumerable<string> ProbeIds => [ShopProbes.Singleton, .. Enumerable.Range(0, Entities).Select(id => $"{id}")];

    /// <summary>Visitors of carts, orders, the probes and the singleton, through one member.</summary>
    /// <param name="round">Names the logs that the probes write.</param>
    public Visitor[] VisitorsAt(int member, int round) =>
    [
        .. ProbeIds.Select(id => new Visitor(HttpMethod.Post, Probe(member, $"write/{id}/probe-{round}-{id}"))),
        .. Enumerable.Range(0, Entities).SelectMany(id => new Visitor[]
        {
            new(HttpMethod.Put, new Uri(this[member].Address, $"/carts/{id}/{round}?product=book")),
            new(HttpMethod.Put, new Uri(this[member].Address, $"/orders/{id}/{round}/book")),
        }),
    ];

    /// <summary>Waits until every shop is ready, and sees all others as members that are up.</summary>
    public async Task WhenWholeAsync()
    {
        foreach (var member in Numbers)
        {
            await AskUntilAsync(member, "up", answer => answer == $"{_shops.Length} of {_shops.Length}");
            await this[member].OpenAsync();
        }
    }

    public static async Task<int> OldestAsync() =>
        int.Parse((await AskUntilAsync(1, "oldest")).Split('.')[^1], CultureInfo.InvariantCulture);

    public static async Task<int> MetaLeaderAsync() =>
        int.Parse((await AskUntilAsync(1, "leader"))["shop".Length..], CultureInfo.InvariantCulture);

    public static async Task<int> LateWritesAsync(int round) =>
        (await Task.WhenAll(ProbeIds.Select(id => AskUntilAsync(1, $"log/probe-{round}-{id}")))).Sum(ProbeActor.LateWritesIn);

    public int CountLines(string text) => _shops.Sum(shop => shop.Lines.Count(line => line.Contains(text, StringComparison.Ordinal)));

    public void WriteLogs()
    {
        foreach (var member in Numbers)
        {
            File.WriteAllLines(Path.Combine(folder, $"shop{member}.log"), this[member].Lines);
        }
    }

    public void Dispose()
    {
        Array.ForEach(_shops, shop => shop.Dispose());
        WriteLogs();
    }

    private static Uri Probe(int member, string path) => new($"http://{TestNetwork.Address(member)}:{ShopProbes.Port}/{path}");

    private static async Task<string> AskUntilAsync(int member, string path, Func<string, bool>? isRight = null)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            try
            {
                if (await Http.GetStringAsync(Probe(member, path)) is var answer && isRight?.Invoke(answer) != false)
                {
                    return answer;
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
            {
                // The shop is starting.
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), patience.Token);
        }
    }
}
