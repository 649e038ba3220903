using System.Net;
using System.Net.Sockets;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>Checks a node while its answer is outstanding, and stops the wait if the node is unlikely to serve. It is
/// only for requests that may be sent again.</summary>
/// <remarks>A process that stands still, or is cut off from this client, keeps its connections and says nothing. A node
/// that is cut off from its peers is alive, but holds each request until its deadline.</remarks>
internal sealed class NodeChecks(Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> transmit)
{
    /// <summary>How many other nodes one check asks whether they are ready.</summary>
    private const int AlternativesMax = 4;

    /// <summary>After so long without an answer, and so long again, a node is checked.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>A node that lives says so at once, whatever else it is doing.</summary>
    private static readonly TimeSpan CheckTimeMax = TimeSpan.FromSeconds(1);

    /// <summary>Replaces both of those for a shortcut. Together they are as long as the others take to elect a leader.
    /// </summary>
    private static readonly TimeSpan ShortcutTime = TimeSpan.FromMilliseconds(500);

    /// <param name="answerTime">How long the request may take.</param>
    /// <param name="time">Is cancelled to stop the wait.</param>
    public async Task<HttpResponseMessage> WaitAsync(
        Uri node,
        NodeRequest request,
        Task<HttpResponseMessage> sending,
        TimeSpan answerTime,
        CancellationTokenSource time)
    {
        var (interval, patience) = request.IsShortcut ? (ShortcutTime, ShortcutTime) : (Interval, CheckTimeMax);
        if (request.Alternatives.Count > 0)
        {
            // A short timeout has to leave time for the next node.
            var shortest = request.ShortestCallTime ?? answerTime;
            interval = TimeSpan.FromTicks(Math.Clamp(shortest.Ticks / 3, ShortcutTime.Ticks, interval.Ticks));
        }

        while (!sending.IsCompleted)
        {
            await ((Task)sending).WaitAsync(interval, BlockingCall.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The answer may come at any moment, also while the node is checked.
            if (!sending.IsCompleted
                && await ShouldLeaveAsync(node, request, sending, patience, time.Token).ConfigureAwait(false)
                && !sending.IsCompleted)
            {
                // CancelAsync needs the thread pool, which a blocking call must do without.
                time.Cancel();
            }

            // A node that has just passed is slow, and more checks would only add to its load.
            (interval, patience) = (Interval, CheckTimeMax);
        }

        return await sending.ConfigureAwait(false);
    }

    private async Task<bool> ShouldLeaveAsync(
        Uri node, NodeRequest request, Task sending, TimeSpan patience, CancellationToken cancellation)
    {
        if (await StatusAsync(node, NodeRoutes.Live, patience, cancellation).ConfigureAwait(false) is null)
        {
            return true;
        }

        if (request.Alternatives.Count == 0
            || await ReadinessAsync(node).ConfigureAwait(false) != HttpStatusCode.ServiceUnavailable)
        {
            return false;
        }

        // If no node is ready, this one's own answer is worth the wait: it has the reason, and may say "not done".
        foreach (var other in request.Alternatives.Where(other => other != node).Take(AlternativesMax))
        {
            if (await ReadinessAsync(other).ConfigureAwait(false) == HttpStatusCode.OK)
            {
                return true;
            }
        }

        return false;

        Task<HttpStatusCode?> ReadinessAsync(Uri asked) => sending.IsCompleted
            ? Task.FromResult<HttpStatusCode?>(null)
            : StatusAsync(asked, NodeRoutes.Ready, CheckTimeMax, cancellation);
    }

    /// <returns>Null if the node does not answer.</returns>
    private async Task<HttpStatusCode?> StatusAsync(
        Uri node, HttpRoute route, TimeSpan patience, CancellationToken cancellation)
    {
        using var time = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var timer = BlockingCall.CancelAfter(time, patience);
        try
        {
            using var check = new HttpRequestMessage(HttpMethod.Get, NodeAddress.Resolve(node, route.Path));
            using var answer = await transmit(check, time.Token).ConfigureAwait(false);

            // A read-only node that is cut off stays ready for eventual reads, and adds a warning to its answer.
            var isCutOff = route == NodeRoutes.Ready && answer.IsSuccessStatusCode
                && answer.Content.Headers.ContentType?.MediaType == "text/plain"
                && answer.Content.Headers.ContentLength > "ready\nwarning: ".Length;
            return isCutOff ? HttpStatusCode.ServiceUnavailable : answer.StatusCode;
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or HttpRequestException or IOException or SocketException)
        {
            return null;
        }
    }
}
