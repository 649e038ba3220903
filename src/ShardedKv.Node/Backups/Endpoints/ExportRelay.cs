using System.Net;
using System.Net.Sockets;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Certificates;
using ShardedKv.Node.Endpoints;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Backups;

/// <summary>
/// Fetches an export from the node that has it and streams it to the client, who may reach no other node than this one,
/// such as through a port-forward or a load balancer.
/// </summary>
internal static class ExportRelay
{
    /// <summary>Marks a request of another node. It is answered with a redirect, so relays form no chain.</summary>
    public const string RelayedHeader = StoreHeaders.ExportRelayed;

    /// <summary>A node without a replica names any node with one, and that node names the leader.</summary>
    private const int NodesAskedMax = 2;

    private const int ProblemBytesMax = 4096;

    /// <summary>How long the other node may send nothing. It is below the 30 s that <c>skv</c> waits.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(20);

    /// <summary>Each export has a client of its own, which therefore uses the current certificates.</summary>
    private static HttpMessageInvoker ClientOf(HttpsHandshakes? https) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        ConnectTimeout = TimeSpan.FromSeconds(2),
        PooledConnectionLifetime = TimeSpan.Zero,
        MaxResponseDrainSize = 0,
        SslOptions = https?.ToOtherNode() ?? new(),
    });

    /// <param name="url">Of the export at the other node.</param>
    /// <param name="https">Null unless this is a stand-alone node with HTTPS.</param>
    /// <returns>
    /// False if nothing was sent to the client, because the other node cannot be reached or does not admit this one.
    /// </returns>
    public static async Task<bool> TryAsync(Exchange exchange, string url, HttpsHandshakes? https)
    {
        if (exchange.RequestHeaders.ContainsKey(RelayedHeader) || !Uri.TryCreate(url, UriKind.Absolute, out var source))
        {
            return false;
        }

        using var silence = CancellationTokenSource.CreateLinkedTokenSource(exchange.Gone);
        silence.CancelAfter(SilenceMax);
        using var http = ClientOf(https);
        using var answer = await AskAsync(http, exchange, source, silence.Token).ConfigureAwait(false);
        switch (answer?.StatusCode)
        {
            case HttpStatusCode.OK when answer.Content.Headers.ContentType?.MediaType == ShardEndpoint.ExportMediaType:
                await CopyAsync(answer.Content, exchange, silence).ConfigureAwait(false);
                return true;
            case HttpStatusCode.ServiceUnavailable:
                var reason = await DetailOfAsync(answer.Content, silence.Token).ConfigureAwait(false) ?? "Try again.";
                var later = ReplyProblems.NotServing($"The node that has the shard cannot export it now. {reason}");
                await exchange.ProblemAsync(later).ConfigureAwait(false);
                return true;
            default:
                return false;
        }
    }

    /// <returns>The first answer that is no redirect; null if there is none.</returns>
    private static async Task<HttpResponseMessage?> AskAsync(
        HttpMessageInvoker http, Exchange exchange, Uri? source, CancellationToken stop)
    {
        try
        {
            for (var asked = 0; asked < NodesAskedMax && source is not null && MayAsk(exchange, source); asked++)
            {
                using var request = RequestOf(exchange, source);
                var answer = await http.SendAsync(request, stop).ConfigureAwait(false);
                if (answer.StatusCode != HttpStatusCode.TemporaryRedirect)
                {
                    return answer;
                }

                source = RedirectOf(answer);
                answer.Dispose();
            }
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            // The client is redirected, and may have more luck.
        }

        return null;
    }

    /// <returns>Null if the body is no problem document with a detail.</returns>
    private static async Task<string?> DetailOfAsync(HttpContent content, CancellationToken stop)
    {
        if (content.Headers.ContentType?.MediaType != Problem.MediaType)
        {
            return null;
        }

        try
        {
            await content.LoadIntoBufferAsync(ProblemBytesMax, stop).ConfigureAwait(false);
            var body = await content.ReadAsByteArrayAsync(stop).ConfigureAwait(false);
            return ContractJson.TryRead(body, ContractJson.Types.ErrorDocument, problem => problem.Detail);
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            return null;
        }
    }

    /// <summary>Only the store's own redirect is followed, and not one to an application's login page.</summary>
    private static Uri? RedirectOf(HttpResponseMessage answer) =>
        answer.Content.Headers.ContentType?.MediaType == Problem.MediaType
        && answer.Headers.Location is { IsAbsoluteUri: true } location
            ? location
            : null;

    /// <summary>What a client asks for over TLS does not travel between nodes without it.</summary>
    private static bool MayAsk(Exchange exchange, Uri source) =>
        source.Scheme == Uri.UriSchemeHttps || (source.Scheme == Uri.UriSchemeHttp && !exchange.IsTls);

    private static HttpRequestMessage RequestOf(Exchange exchange, Uri source)
    {
        var request = new HttpRequestMessage(exchange.IsHead ? HttpMethod.Head : HttpMethod.Get, source);
        request.Headers.Add(RelayedHeader, "1");
        if (exchange.RequestHeaders.ContainsKey(StoreHeaders.ExportSummary))
        {
            request.Headers.Add(StoreHeaders.ExportSummary, "1");
        }

        // An application that protects the store does so on every node.
        if (exchange.RequestHeaders.Authorization is { Count: > 0 } credentials)
        {
            request.Headers.TryAddWithoutValidation("Authorization", credentials.ToString());
        }

        return request;
    }

    /// <summary>Reads the next part only when the client has taken the last one.</summary>
    private static async Task CopyAsync(HttpContent export, Exchange exchange, CancellationTokenSource silence)
    {
        var body = exchange.Begin(ShardEndpoint.ExportMediaType);
        try
        {
            var source = await export.ReadAsStreamAsync(silence.Token).ConfigureAwait(false);
            while (!exchange.IsHead)
            {
                silence.CancelAfter(SilenceMax);
                var buffer = body.GetMemory(ShardEndpoint.ReadBytes);
                var read = await source.ReadAsync(buffer, silence.Token).ConfigureAwait(false);
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                body.Advance(read);
                var sent = await body.FlushAsync().ConfigureAwait(false);
                if (read == 0 || sent.IsCompleted || sent.IsCanceled)
                {
                    return;
                }
            }
        }
        catch (Exception failure) when (IsOfConnection(failure))
        {
            // An orderly end would pass half an export off as a whole one.
            exchange.Abort();
        }
    }

    private static bool IsOfConnection(Exception failure) =>
        failure is HttpRequestException or IOException or SocketException or OperationCanceledException;
}
