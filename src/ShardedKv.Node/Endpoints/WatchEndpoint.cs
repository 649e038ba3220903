using Microsoft.Net.Http.Headers;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Endpoints;

/// <summary><c>GET /v1/watch</c>: changes of keys as they happen, as server-sent events until the client leaves, or as one answer in JSON with the next changes.</summary>
/// <remarks>Nothing is kept of a client but its place. One that is slow is asked for less often, and disconnected when others need its memory.</remarks>
internal sealed class WatchEndpoint(HttpSettings settings)
{
    /// <summary>How long a stream that goes on waits for a refusal before it says that it has begun: the first change can be hours away.</summary>
    private static readonly TimeSpan RefusalTimeMax = TimeSpan.FromMilliseconds(250);

    private static readonly Problem Stopping = ReplyProblems.NotServing(
        "The node is stopping, and there were no changes to report. Retry, on another node if possible.");

    public async Task HandleAsync(Exchange exchange, RequestTarget target)
    {
        var lastEvent = exchange.LastEventId.ToString();
        if (lastEvent == EventStream.EndId)
        {
            exchange.NoContent();
            return;
        }

        var fault = target.ReadQuery(out var query) ?? (query.Range.IsEmpty ? RequestProblems.NothingToWatch : null);
        var since = (SessionToken?)query[QueryNames.Since];
        if (fault is null && lastEvent.Length > 0 && !SessionToken.TryParse(lastEvent, out since))
        {
            fault = RequestProblems.MalformedSince;
        }

        if (fault is not null)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        if (!exchange.Memory.TryStayLong())
        {
            await RefuseAsync(exchange, isBack: lastEvent.Length > 0 && !WantsJson(exchange)).ConfigureAwait(false);
            return;
        }

        var watch = new Watch(query.Range) { From = since };
        try
        {
            await (WantsJson(exchange) ? AnswerAsync(exchange, watch, query)
                : exchange.IsHead ? Task.FromResult(exchange.BeginEvents())
                : StreamAsync(exchange, watch, query, isBack: lastEvent.Length > 0)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (exchange.Gone.IsCancellationRequested
            || exchange.Memory.Leaving.IsCancellationRequested)
        {
            // Nobody waits for it any more, or who does comes again.
        }
    }

    /// <param name="isBack">As in <see cref="StreamAsync"/>. It gets a stream that ends at once, and comes again.</param>
    private static async Task RefuseAsync(Exchange exchange, bool isBack)
    {
        if (!isBack || exchange.IsHead)
        {
            await exchange.ProblemAsync(BusyProblems.TooManyWatches).ConfigureAwait(false);
            return;
        }

        using var stream = new EventStream(exchange.BeginEvents(), hasValues: false);
        await stream.BeatAsync().ConfigureAwait(false);
    }

    private MeteredStore Metered(Exchange exchange) => new(exchange.Store, exchange.Memory, settings.Deadline);

    private static bool HasValues(in RequestQuery query) => query.TextOf(QueryNames.Content) != "keys";

    private static bool WantsJson(Exchange exchange)
    {
        return MediaTypeHeaderValue.TryParseList(exchange.Accept, out var accepted) && QualityOf("application/json") > QualityOf("text/event-stream");

        double QualityOf(string type) => accepted.Where(range => range.MediaType.Equals(type, StringComparison.OrdinalIgnoreCase)).Select(range => range.Quality ?? 1).DefaultIfEmpty().Max();
    }

    private async Task AnswerAsync(Exchange exchange, Watch watch, RequestQuery query)
    {
        if (ReadChoice.Read(exchange, KeyRoutes.Watch, query, out _, out var seen) is { } fault)
        {
            await exchange.ProblemAsync(fault).ConfigureAwait(false);
            return;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            exchange.Gone, watch.From is null ? default : exchange.Memory.Leaving);
        KvReply reply;
        try
        {
            reply = await Metered(exchange).AskAsync(watch, query.Timeout, ending.Token).ConfigureAwait(false);
        }
        catch (WatchCanceledException canceled) when (!exchange.Gone.IsCancellationRequested)
        {
            // The node is stopping. The client takes the newest token to the next one.
            reply = canceled.Last;
        }
        catch (OperationCanceledException) when (!exchange.Gone.IsCancellationRequested)
        {
            await exchange.ProblemAsync(Stopping).ConfigureAwait(false);
            return;
        }

        if (reply is not Watched news)
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply)).ConfigureAwait(false);
            return;
        }

        // A session that has heard of a change reads nothing older.
        seen = news.Next.Marks.Aggregate(seen, (token, mark) => token.With(mark with { Cluster = news.Next.Cluster }));
        exchange.SetSession(seen, news);
        await exchange.ContentAsync(WatchJson.Write(news, HasValues(query)), "application/json").ConfigureAwait(false);
    }

    /// <param name="isBack">An EventSource that has lost its stream. It gives up for ever at any status but 200, and its page never sees which.</param>
    private async Task StreamAsync(Exchange exchange, Watch watch, RequestQuery query, bool isBack)
    {
        var goesOn = watch.From is not null;
        if (!goesOn)
        {
            var reply = await exchange.Store.AskAsync(watch, query.Timeout ?? settings.Deadline, exchange.Gone)
                .ConfigureAwait(false);
            if (reply is not Watched begun)
            {
                await exchange.ProblemAsync(ReplyProblems.Of(reply)).ConfigureAwait(false);
                return;
            }

            watch = watch with { From = begun.Next };
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(exchange.Gone, exchange.Memory.Leaving);
        var changes = Metered(exchange).WatchRepliesAsync(watch, settings.WatchSilenceMax, ending.Token)
            .GetAsyncEnumerator(CancellationToken.None);
        await using var end = changes.ConfigureAwait(false);
        Task next = changes.MoveNextAsync().AsTask();
        try
        {
            await next.WaitAsync(goesOn ? RefusalTimeMax : TimeSpan.Zero).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Refusal() is { } refusal && !(isBack && (refusal is Compacted || refusal.MaySendAgain)))
            {
                await exchange.ProblemAsync(ReplyProblems.Of(refusal)).ConfigureAwait(false);
                return;
            }

            using var stream = new EventStream(exchange.BeginEvents(), HasValues(query));
            await SendAsync(stream).ConfigureAwait(false);
        }
        finally
        {
            // The store is left alone before its changes are let go.
            await ending.CancelAsync().ConfigureAwait(false);
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // A stream ends at the first failure, so that its client can turn to another node.
        KvReply? Refusal() => next.IsCompletedSuccessfully && changes.Current is not Watched
            ? changes.Current
            : (next.Exception?.InnerException as WatchException)?.Reply;

        async Task SendAsync(EventStream stream)
        {
            for (var isHeard = await stream.BeginAsync(watch.From!).ConfigureAwait(false); isHeard;)
            {
                await next.WaitAsync(settings.WatchSilenceMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!next.IsCompleted)
                {
                    isHeard = await stream.BeatAsync().ConfigureAwait(false);
                    continue;
                }

                if (Refusal() is { } ended)
                {
                    // What else the store refuses is said when the client comes again. A token that takes longer to
                    // check than RefusalTimeMax would be refused too late each time.
                    if (ended is Compacted or Rejected { Reason: RejectReason.OtherCluster })
                    {
                        await stream.CompactedAsync(ReplyProblems.Of(ended)).ConfigureAwait(false);
                    }

                    return;
                }

                await next.ConfigureAwait(false);
                isHeard = await stream.TellAsync((Watched)changes.Current).ConfigureAwait(false);
                next = changes.MoveNextAsync().AsTask();
            }
        }
    }
}
