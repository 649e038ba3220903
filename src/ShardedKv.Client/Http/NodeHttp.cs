using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using ShardedKv.Client.Logins;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Calls;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Client.Http;

/// <summary>Sends a request to one node, once, and says what is known when no answer comes.</summary>
internal sealed class NodeHttp : IDisposable
{
    /// <summary>Beyond the nodes' own default deadline of 10 s, so that their honest answer comes first.</summary>
    public static readonly TimeSpan AnswerTimeMax = TimeSpan.FromSeconds(15);

    /// <summary>How long a long answer may pause: a node that is gone sends no more bytes, and does not say so.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    /// <summary>The longest answer that is held in memory: eight MiB of values of many keys, of signs that JSON writes as six each.</summary>
    public const int AnswerBytesMax = 64 * 1024 * 1024;

    private readonly HttpClient _http;
    private readonly HttpClient? _blockingHttp;
    private readonly NodeChecks _checks;
    private readonly ITokenSource? _tokens;
    private readonly Func<int, string>? _accessAdvice;
    private readonly string? _tlsAdvice;
    private readonly TimeProvider? _time;

    /// <param name="options">Null: directly, and without extra headers.</param>
    /// <param name="time">Ends the wait for an answer. Null is the system's clock.</param>
    /// <exception cref="ArgumentException">A header or the handler cannot be used.</exception>
    public NodeHttp(KvClientOptions? options = null, TimeProvider? time = null)
    {
        _time = time;
        _http = NodeHandlers.ClientOf(options);
        _blockingHttp = NodeHandlers.BlockingClientOf(options);
        _checks = new NodeChecks(TransmitAsync);
        _accessAdvice = options?.AccessAdvice;
        _tlsAdvice = options?.TrustedAuthorities is null ? options?.TlsAdvice : null;
        _tokens = options?.Credentials?.Open(
            (node, login) => SendOnceAsync(node, login, token: null, AnswerTimeMax, CancellationToken.None));
    }

    /// <param name="left">The answer has to come within it, and within the request's own limit.</param>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public async Task<NodeAnswer> SendAsync(Uri node, NodeRequest request, TimeSpan left, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        var (token, failure) = await TokenAsync(node, rejected: null, left, cancellation).ConfigureAwait(false);
        if (failure is not null)
        {
            return failure;
        }

        var answer = await SendOnceAsync(node, request, token, Rest(), cancellation).ConfigureAwait(false);
        if (answer is not NodeAnswer.Answered { Status: 401 })
        {
            return answer;
        }

        // The node has done nothing, so any request can be sent again with a new token.
        (var renewed, failure) = await TokenAsync(node, rejected: token, Rest(), cancellation).ConfigureAwait(false);
        return failure ?? (renewed == token
            ? answer
            : await SendOnceAsync(node, request, renewed, Rest(), cancellation).ConfigureAwait(false));

        TimeSpan Rest() => _tokens is null ? left : left - Stopwatch.GetElapsedTime(began);
    }

    /// <returns>Neither a token nor a failure if the client has no credentials.</returns>
    private async ValueTask<(string? Token, NodeAnswer? Failure)> TokenAsync(
        Uri node, string? rejected, TimeSpan left, CancellationToken cancellation)
    {
        if (_tokens is null)
        {
            return default;
        }

        using var time = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var patience = TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, SilenceMax.Ticks));
        using var timer = BlockingCall.CancelAfter(time, patience);
        try
        {
            return await _tokens.GetAsync(node, rejected, time.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (null, new NodeAnswer.Unreachable($"{node}: the login or the token provider took too long"));
        }
    }

    private async Task<NodeAnswer> SendOnceAsync(
        Uri node, NodeRequest request, string? token, TimeSpan left, CancellationToken cancellation)
    {
        var answerTime = left < request.AnswerTimeMax ? left : request.AnswerTimeMax;
        using var time = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var timer = BlockingCall.CancelAfter(
            time, answerTime > TimeSpan.Zero ? answerTime : TimeSpan.Zero, _time);
        using var content = new WatchedContent(request.Body);
        using var message = new HttpRequestMessage(request.Method, NodeAddress.Resolve(node, request.TargetWithin(left))) { Content = request.Method == HttpMethod.Get ? null : content };
        Authorize(message, token);
        LongTokens.AddHeaders(message, request);

        var began = Stopwatch.GetTimestamp();
        try
        {
            var sending = request.ReadStream is { } read
                ? StreamAsync(message, read, time.Token)
                : TransmitAsync(message, time.Token);
            using var response = await (request.IsRead || request.IsRepeatable
                ? _checks.WaitAsync(node, request, sending, answerTime, time)
                : sending).ConfigureAwait(false);
            if (request.ReadStream is not null && IsStream(response))
            {
                return new NodeAnswer.Answered((int)response.StatusCode, default);
            }

            var answer = await ReadAsync(response, time.Token).ConfigureAwait(false);
            answer = LongTokens.Restore(request, response, answer);
            return ForeignAnswers.Evaluate(node, request.Target, WithAdvice(answer));
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            var untrusted = Untrusted(node, failure);
            return untrusted.IsLasting && _tlsAdvice is not null
                ? untrusted with { Reason = $"{untrusted.Reason.TrimEnd('.')}. {_tlsAdvice}" }
                : untrusted;
        }
        catch (Exception failure) when (IsOfNode(failure, cancellation))
        {
            var isConnecting = failure is SocketException or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError }
                || failure.InnerException is TimeoutException;
            var reason = Words(node, failure, isConnecting ? NodeHandlers.ConnectTimeMax : Stopwatch.GetElapsedTime(began));

            // In TLS 1.3 the client's handshake ends before the node has checked its certificate.
            if (!isConnecting && node.Scheme == Uri.UriSchemeHttps && failure is HttpRequestException)
            {
                reason += " A node also closes the connection if a client certificate is missing or not trusted.";
            }

            return (request.IsRead ? isConnecting : !content.WasSent)
                ? new NodeAnswer.Unreachable(reason) { IsSlow = failure is OperationCanceledException }
                : new NodeAnswer.Lost(reason);
        }
    }

    /// <summary>For an answer that is too long to be held: <paramref name="read"/> gets it as it comes.</summary>
    /// <param name="refused">Called instead when the node does not give it.</param>
    /// <returns>What was called has returned.</returns>
    /// <exception cref="OperationCanceledException">The caller gave up.</exception>
    public Task<T> ReadAsync<T>(
        Uri node, string target, Func<Stream, CancellationToken, Task<T>> read, Func<NodeAnswer, T> refused,
        CancellationToken cancellation) =>
        ReadAsync(node, new LongRequest(HttpMethod.Get, target), read, refused, cancellation);

    /// <inheritdoc cref="ReadAsync{T}(Uri, string, Func{Stream, CancellationToken, Task{T}}, Func{NodeAnswer, T}, CancellationToken)"/>
    public async Task<T> ReadAsync<T>(
        Uri node,
        LongRequest request,
        Func<Stream, CancellationToken, Task<T>> read,
        Func<NodeAnswer, T> refused,
        CancellationToken cancellation)
    {
        var (target, silenceMax) = (request.Target, request.SilenceMax);
        var (token, noToken) = await TokenAsync(node, rejected: null, SilenceMax, cancellation).ConfigureAwait(false);
        if (noToken is not null)
        {
            return refused(noToken);
        }

        using var message = new HttpRequestMessage(request.Method, NodeAddress.Resolve(node, target));
        Authorize(message, token);
        if (request.Flag is { } flag)
        {
            message.Headers.Add(flag, "1");
        }

        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(silenceMax);
        message.Content = request.Body?.Invoke(() => silence.CancelAfter(silenceMax));

        // A node that refuses the request then says so before a long body is sent.
        message.Headers.ExpectContinue = message.Content is null ? null : true;
        try
        {
            using var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, silence.Token)
                .ConfigureAwait(false);
            if (!response.IsSuccessStatusCode)
            {
                var refusal = await ReadAsync(response, silence.Token).ConfigureAwait(false);
                return refused(ForeignAnswers.Evaluate(node, target, WithAdvice(refusal)));
            }

            if (response.Content.Headers.ContentType?.MediaType is { } type && !request.MediaTypes.Contains(type))
            {
                return refused(ForeignAnswers.Success(node, (int)response.StatusCode));
            }

            var stream = await response.Content.ReadAsStreamAsync(silence.Token).ConfigureAwait(false);
            await using (stream.ConfigureAwait(false))
            {
                return await read(new HeardStream(stream, () => silence.CancelAfter(silenceMax)), silence.Token)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (IsOfNode(failure, cancellation))
        {
            return refused(new NodeAnswer.Lost(Words(node, failure, silenceMax)));
        }
    }

    public static string NoAnswer(Uri node, TimeSpan waited) =>
        FormattableString.Invariant($"{node}: no answer within {waited.TotalSeconds:0.###} s");

    /// <inheritdoc />
    public void Dispose()
    {
        _http.Dispose();
        _blockingHttp?.Dispose();
    }

    private Task<HttpResponseMessage> TransmitAsync(HttpRequestMessage message, CancellationToken cancellation) =>
        BlockingCall.Current is { } call
            ? _blockingHttp?.SendAsync(message, cancellation) ?? FollowAsync(call, message, cancellation)
            : _http.SendAsync(message, cancellation);

    private Task<HttpResponseMessage> FollowAsync(
        BlockingCall call, HttpRequestMessage message, CancellationToken cancellation) =>
        call.Update(() => _http.SendAsync(message, cancellation));

    private static void Authorize(HttpRequestMessage message, string? token)
    {
        if (token is not null)
        {
            message.Headers.TryAddWithoutValidation("Authorization", "Bearer " + token);
        }
    }

    private NodeAnswer.Answered WithAdvice(NodeAnswer.Answered answer)
    {
        if (_accessAdvice is null || !(answer.Is(ProblemTypes.Unauthenticated) || answer.Is(ProblemTypes.Forbidden)))
        {
            return answer;
        }

        var detail = $"{answer.Received!.Detail.TrimEnd('.')}. {_accessAdvice(answer.Status)}";
        return answer with { Received = answer.Received with { Detail = detail } };
    }

    private static bool IsStream(HttpResponseMessage response) =>
        response.IsSuccessStatusCode && response.Content.Headers.ContentType?.MediaType == BatchedCall.MediaType;

    /// <returns>The response, with its body unless that was given to <paramref name="read"/>.</returns>
    private async Task<HttpResponseMessage> StreamAsync(
        HttpRequestMessage message, Func<Stream, CancellationToken, Task> read, CancellationToken cancellation)
    {
        var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellation)
            .ConfigureAwait(false);
        try
        {
            await (IsStream(response)
                ? read(await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), cancellation)
                : response.Content.LoadIntoBufferAsync(AnswerBytesMax, cancellation)).ConfigureAwait(false);
            return response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    private static async Task<NodeAnswer.Answered> ReadAsync(HttpResponseMessage response, CancellationToken cancellation) => new(
        (int)response.StatusCode,
        await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false),
        response.Headers.ETag?.Tag,
        response.Headers.TryGetValues(StoreHeaders.SessionToken, out var tokens) ? tokens.First() : null,
        response.Headers.Location)
    {
        MediaType = response.Content.Headers.ContentType?.MediaType,
        RetryAfter = response.Headers.RetryAfter?.Delta,
        ExpiresIn = response.Headers.TryGetValues(StoreHeaders.ExpiresIn, out var expires)
            && long.TryParse(expires.First().AsSpan().TrimEnd("ms"), NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
                ? TimeSpan.FromMilliseconds(milliseconds)
                : null,
    };

    /// <summary>
    /// A handshake that broke off may succeed next time; a certificate that was refused will be refused again.
    /// </summary>
    private static NodeAnswer.Unreachable Untrusted(Uri node, HttpRequestException failure) =>
        new($"{node}: TLS failed: {Excerpt(failure.GetBaseException().Message, QuotationCharactersMax)}")
        {
            IsLasting = failure.InnerException is AuthenticationException,
        };

    /// <summary>A node that dies between taking the connection and the first look at it fails with the socket's own exception.</summary>
    private static bool IsOfNode(Exception failure, CancellationToken cancellation) => failure is HttpRequestException or IOException or SocketException
        || (failure is OperationCanceledException && !cancellation.IsCancellationRequested);

    private static string Words(Uri node, Exception failure, TimeSpan waited) =>
        failure is OperationCanceledException ? NoAnswer(node, waited) : $"{node}: {failure.Message}";
}
