using System.Net.Http.Json;
using Shop.Orders;

namespace ShardedKv.EndToEnd.Benchmarks.Shops;

/// <summary>Adds numbered items to one order after the other. Each order has a product of its own, so that the
/// projection has a count for each.</summary>
internal sealed class OrderingCustomer(Uri[] shops, int number) : Customer(shops, number)
{
    private const int ItemsOfOrder = 50;

    private readonly string _prefix = $"c{number}";

    /// <summary>Reads back all of this customer's orders.</summary>
    /// <param name="fault">Is told of each order that differs from what was acknowledged.</param>
    /// <returns>The number of items in each order.</returns>
    public async Task<Dictionary<string, int>> CheckAsync(Action<string> fault)
    {
        var counts = new Dictionary<string, int>();

        // The last request had no answer, so its item may be there or not.
        foreach (var sent in Enumerable.Range(0, Answered + 1).GroupBy(OrderOf))
        {
            var lines = await LinesOfAsync(sent.Key);
            if (!lines.SequenceEqual(sent) && !lines.SequenceEqual(sent.Where(line => line < Answered)))
            {
                fault($"Order {sent.Key} should have the lines {sent.First()} to {sent.Last()}, but has {string.Join(' ', lines)}.");
            }

            counts[sent.Key] = lines.Length;
        }

        return counts;
    }

    protected override async Task<bool> AskAsync(int request, CancellationToken closing)
    {
        var order = OrderOf(request);
        using var answer = await Http.PutAsync(new Uri(Shop, $"/orders/{order}/{request}/{order}"), null, closing);
        return answer.IsSuccessStatusCode;
    }

    private string OrderOf(int request) => $"{_prefix}-{request / ItemsOfOrder}";

    private async Task<int[]> LinesOfAsync(string order)
    {
        for (var attemptsLeft = 10; ; attemptsLeft--)
        {
            using var answer = await Http.GetAsync(new Uri(Shop, $"/orders/{order}"));
            if (answer.StatusCode == System.Net.HttpStatusCode.NotFound)
            {
                return [];
            }

            if (answer.IsSuccessStatusCode || attemptsLeft == 0)
            {
                var stored = await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Order>();
                return [.. stored!.Items.Select(item => int.Parse(item.Line, System.Globalization.CultureInfo.InvariantCulture))];
            }
        }
    }
}
