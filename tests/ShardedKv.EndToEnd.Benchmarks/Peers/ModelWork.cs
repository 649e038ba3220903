using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The events from which projections make read models. Marten's program shares this file.</summary>
internal static class ModelWork
{
    public const int Writers = 64;

    /// <summary>In each round, a projection begins with an empty model and handles so many events.</summary>
    public const int Backlog = 20_000;

    public const int Rebuilt = 200_000;

    private const int TextBytes = 140;

    /// <summary>Each event is one invoice, which the projection stores as it is.</summary>
    public static Invoice InvoiceOf(int id)
    {
        Span<byte> text = stackalloc byte[TextBytes];
        Random.Shared.NextBytes(text);
        return new(id + 1, $"customer-{id / 10}", id, Convert.ToBase64String(text));
    }

    /// <summary>One round takes as long as the backlog needs. The short lead-in before it does nothing.</summary>
    /// <param name="catchUp">Returns the number of values in the read model.</param>
    public static async Task<LoadResult> TimeAsync(LoadOrder order, Func<Task<long>> catchUp)
    {
        if (order.Time < TimeSpan.FromSeconds(1))
        {
            return new(0, 0, 0, 0);
        }

        var began = Stopwatch.GetTimestamp();
        var values = await catchUp();
        return new(Backlog, Backlog / Stopwatch.GetElapsedTime(began).TotalSeconds, 0, Math.Abs(Backlog - values));
    }
}
