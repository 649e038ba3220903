using System.Diagnostics;
using System.Net;
using Shop.Carts;

namespace ShardedKv.EndToEnd.Benchmarks.Shops;

/// <summary>Sends one request after the other, each until it is answered, and turns to the next shop when one does not answer.</summary>
internal abstract class Customer(Uri[] shops, int number)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private readonly List<long> _answers = [];

    public int Answered => _answers.Count;

    // Longer than a shop tries itself.
    protected static HttpClient Http { get; } = new(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromMilliseconds(500) }) { Timeout = TimeSpan.FromSeconds(30) };

    protected Uri Shop { get; private set; } = shops[number % shops.Length];

    /// <summary>Until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken closing)
    {
        for (var shop = number; !closing.IsCancellationRequested;)
        {
            try
            {
                if (await AskAsync(Answered, closing))
                {
                    _answers.Add(Stopwatch.GetTimestamp());
                    await Task.Delay(Pause, closing);
                    continue;
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
            {
            }

            Shop = shops[++shop % shops.Length];
        }
    }

    /// <summary>Repeats the request that the cancellation has cut off, so that it cannot take effect later.</summary>
    public async Task FinishAsync()
    {
        if (await AskAsync(Answered, CancellationToken.None))
        {
            _answers.Add(Stopwatch.GetTimestamp());
        }
    }

    /// <summary>The longest time without an answer between the two timestamps.</summary>
    public TimeSpan LongestGap(long from, long to) => Gaps(from, to).Max(gap => gap.Length);

    /// <summary>The times without an answer between the two timestamps.</summary>
    public IEnumerable<(long Start, TimeSpan Length)> Gaps(long from, long to)
    {
        long[] times = [from, .. _answers.Where(at => at > from && at < to), to];
        return times.Zip(times.Skip(1), (start, end) => (start, Stopwatch.GetElapsedTime(start, end)));
    }

    /// <returns>False: it was no answer, and the same has to be asked again.</returns>
    protected abstract Task<bool> AskAsync(int request, CancellationToken closing);
}

/// <summary>Looks at carts, which the store has.</summary>
internal sealed class LookingCustomer(Uri[] shops, int number, string name) : Customer(shops, number)
{
    protected override async Task<bool> AskAsync(int request, CancellationToken closing)
    {
        using var answer = await Http.GetAsync(new Uri(Shop, $"/carts/{name}-empty-{request}"), closing);
        return answer.StatusCode == HttpStatusCode.NotFound;
    }
}

/// <summary>Adds products to carts, each of which is an actor somewhere.</summary>
/// <param name="name">Of the carts.</param>
internal sealed class AddingCustomer(Uri[] shops, int number, string name) : Customer(shops, number)
{
    private const int ProductsOfCart = 10;

    private readonly string _carts = $"/carts/{name}-{number}";

    /// <summary>Of the products that were acknowledged, those that are in no cart.</summary>
    public async Task<int> LostAsync()
    {
        var lost = 0;
        foreach (var cart in Enumerable.Range(0, Answered).GroupBy(PathOf))
        {
            var products = Cart.FromJson(await Http.GetByteArrayAsync(new Uri(Shop, cart.Key))).Products;
            lost += cart.Count(request => !products.ContainsKey($"{request}"));
        }

        return lost;
    }

    protected override async Task<bool> AskAsync(int request, CancellationToken closing)
    {
        using var answer = await Http.PutAsync(new Uri(Shop, $"{PathOf(request)}/{request}?product=book"), null, closing);
        return answer.IsSuccessStatusCode;
    }

    private string PathOf(int request) => $"{_carts}-{request / ProductsOfCart}";
}
