using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Linearizability.Checking;
using ShardedKv.MixedWorkload.Clients;
using ShardedKv.MixedWorkload.Generation;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Judging;

namespace ShardedKv.MixedWorkload;

/// <summary>
/// Clients send random requests of every kind to a few fresh keys, and the judge checks every reply.
/// </summary>
/// <remarks>
/// A watch follows the keys from before the first request until a closing transaction has read, written and deleted
/// them all. So the history has every change up to that transaction, including those of writes with unknown outcomes.
/// </remarks>
/// <param name="clients">Each has one request under way at a time, apart from the observer's.</param>
/// <param name="observer">Sends the watch that follows all keys, and the closing transaction.</param>
public sealed class Round(
    WorkloadOptions options, IWorkloadClock clock, IReadOnlyList<IWorkloadClient> clients, IWorkloadClient observer)
{
    private const int ObserverNumber = 0;
    private const int ResendsMax = 6;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PollDeadline = TimeSpan.FromSeconds(1);

    private readonly RoundPlan _plan = new(options);
    private readonly Observations _seen = new();
    private readonly List<Exchange> _history = [];
    private readonly Dictionary<Key, Revision> _watched = [];

    /// <summary>True once the clients have stopped. What remains needs a store that answers.</summary>
    public bool IsClosing { get; private set; }

    public async Task<Judgement> RunAsync()
    {
        var watch = new Watch(KeyRange.Prefix(options.Prefix));
        if (await InsistAsync<Watched>(_ => watch) is not { } begun)
        {
            return Stuck("the watch could not begin");
        }

        var closing = RunAndCloseAsync();
        var problem = await FollowAsync(watch with { From = begun.Next }, closing);
        problem = await closing is null ? "the closing transaction was not done" : problem;
        return problem is null ? Judge.Check(options, _plan.Keys, _history) : Stuck(problem);
    }

    private Judgement Stuck(string problem) =>
        new(Verdict.Unknown, $"The round cannot be judged: {problem}.", _history);

    private async Task<TransactionDone?> RunAndCloseAsync()
    {
        var end = clock.Now + options.DurationMax;
        await Task.WhenAll(clients.Select((client, place) => RunClientAsync(client, place + 1, end)));
        IsClosing = true;
        KvRequest[] operations =
        [
            .. _plan.Keys.SelectMany(key => new KvRequest[] { new Get(key), new Put(key, "end"u8.ToArray()) }),
            .. _plan.Keys.Select(key => new Delete(key)),
        ];
        return await InsistAsync<TransactionDone>(attempt =>
            new Transaction([], [.. operations], []) { Id = RequestId.FromText($"{options.Prefix}end {attempt}") });
    }

    private async Task RunClientAsync(IWorkloadClient client, int number, TimeSpan end)
    {
        var generator = new RequestGenerator(options, _plan, _seen, number);
        for (var drawn = 0; drawn < options.RequestsPerClient && clock.Now < end; drawn++)
        {
            await clock.DelayAsync(generator.NextPause());
            var request = generator.Next();
            for (var resends = 0; resends <= ResendsMax; resends++)
            {
                var attempt = generator.AttemptOf(request);
                var reply = await SendAsync(client, number, attempt, generator.DeadlineOf(attempt));
                generator.Learn(attempt, reply);
                if (!generator.Resends(attempt, reply))
                {
                    break;
                }

                await clock.DelayAsync(generator.NextPause());
            }
        }
    }

    /// <returns>Why the watch did not reach the closing transaction; null: it did.</returns>
    private async Task<string?> FollowAsync(Watch watch, Task<TransactionDone?> closing)
    {
        var end = TimeSpan.MaxValue;
        while (clock.Now < end)
        {
            if (closing.IsCompleted)
            {
                if (await closing is not { } closed || HasWatched(closed))
                {
                    return null;
                }

                end = end == TimeSpan.MaxValue ? clock.Now + options.Patience : end;
            }

            switch (await SendAsync(observer, ObserverNumber, watch, PollDeadline))
            {
                case Watched news:
                    watch = watch with { From = news.Next };
                    foreach (var change in news.Changes)
                    {
                        _watched[change.Key] = change.Revision;
                    }

                    break;
                case Compacted:
                    return "the store no longer had the changes for the watch";
                default:
                    await clock.DelayAsync(RetryPause);
                    break;
            }
        }

        return "the watch did not report the closing transaction";
    }

    private bool HasWatched(TransactionDone closed) => _plan.Keys
        .Zip(closed.Replies.TakeLast(_plan.Keys.Count))
        .All(pair => pair.Second is not Done done || _watched.GetValueOrDefault(pair.First) >= done.Revision);

    /// <returns>Null: no such reply came within <see cref="WorkloadOptions.Patience"/>.</returns>
    private async Task<TReply?> InsistAsync<TReply>(Func<int, KvRequest> requestOfAttempt)
        where TReply : KvReply
    {
        var end = clock.Now + options.Patience;
        for (var attempt = 0; clock.Now < end; attempt++)
        {
            if (await SendAsync(observer, ObserverNumber, requestOfAttempt(attempt), options.Deadline) is TReply reply)
            {
                return reply;
            }

            await clock.DelayAsync(RetryPause);
        }

        return null;
    }

    private async Task<KvReply> SendAsync(IWorkloadClient client, int number, KvRequest request, TimeSpan deadline)
    {
        var sent = clock.Now;
        var reply = await client.SendAsync(request, deadline);
        var answered = clock.Now;
        var exchange = new Exchange(number, Values.Shorten(request), sent, Values.Shorten(reply), answered)
        {
            Deadline = deadline,
            ShowsExpiry = client.ShowsExpiry,
        };
        lock (_history)
        {
            _history.Add(exchange);
        }

        return reply;
    }
}
