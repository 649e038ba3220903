using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;

namespace Shop.Orders;

/// <summary>Counts how often each product has been ordered. The counts and the offset of the last counted event are
/// written in one transaction, so each event counts exactly once, whichever process fails.</summary>
internal sealed partial class SalesProjection(ActorSystem system, IKvStore store, ILogger<SalesProjection> log)
    : BackgroundService
{
    /// <summary>The braces keep all keys of the projection in one shard.</summary>
    public const string Counts = "{sales}/count/";

    private const string LastOffset = "{sales}/offset";
    private const int EventsAtOnce = 100;

    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                // One process does the work, and the others wait here to take over.
                await using var held = await store.LockAsync("sales", stoppingToken);
                using var end = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, held.Lost);
                await FollowAsync(end.Token);
            }
            catch (OperationCanceledException)
            {
                // The lock was lost, or the shop is closing.
            }
            catch (Exception failure)
            {
                LogFailure(failure);
            }

            await Task.Delay(RetryPause, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowAsync(CancellationToken end)
    {
        var offset = Offset.Sequence(await store.GetAsync<long>(LastOffset, end));
        var batches = ShardedKvPersistence.Get(system).ReadJournal.EventsByTag(OrderActor.SalesTag, offset)
            .GroupedWithin(EventsAtOnce, Gathering)
            .RunAsAsyncEnumerable(system);
        await foreach (var batch in batches.WithCancellation(end))
        {
            await store.TransactAsync(transaction => CountAsync(transaction, batch), end);
        }
    }

    private static async Task CountAsync(KvTransaction transaction, IEnumerable<EventEnvelope> batch)
    {
        var counted = await transaction.GetAsync<long>(LastOffset);
        var news = batch.Where(envelope => OffsetOf(envelope) > counted).ToList();
        foreach (var (product, ordered) in news.CountBy(envelope => ((ItemOrdered)envelope.Event).Product))
        {
            transaction.Put(Counts + product, await transaction.GetAsync<int>(Counts + product) + ordered);
        }

        transaction.Put(LastOffset, news.Count > 0 ? OffsetOf(news[^1]) : counted);
    }

    private static long OffsetOf(EventEnvelope envelope) => ((Sequence)envelope.Offset).Value;

    [LoggerMessage(LogLevel.Warning, "The projection of sales has failed, and starts again from its stored offset.")]
    private partial void LogFailure(Exception failure);
}
