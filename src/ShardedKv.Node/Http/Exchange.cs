using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Http;

/// <summary>One connection's request and response in turn. Kestrel gives the same features for the connection's whole life,
/// so one object serves all its requests; there is no HttpContext. With HTTP/2, each stream that Kestrel keeps for
/// reuse has its own.</summary>
/// <param name="mount">Null in a stand-alone node, whose targets are the whole of what the request line has.</param>
internal sealed class Exchange(IFeatureCollection features, ClientLimits limits, Mount? mount = null)
{
    /// <summary>A cache may keep the answer and has to ask each time whether it still holds: a value's tag answers that with few bytes.</summary>
    private static readonly StringValues AskEachTime = "no-cache";

    private static readonly StringValues KeepNothing = "no-store";

    private readonly IHttpRequestFeature _request = features.GetRequiredFeature<IHttpRequestFeature>();
    private readonly IHttpResponseFeature _response = features.GetRequiredFeature<IHttpResponseFeature>();

    /// <summary>A session token that is too long for a header; null if there is none.</summary>
    private string? _bodyToken;

    /// <summary>What the request holds of the node's memory.</summary>
    public RequestMemory Memory { get; } = new(limits, features);

    /// <summary>The only way from an endpoint to keys and locks. It allows what the caller may do.</summary>
    public IKvStore Store { get; set; } = null!;

    public Caller Caller { get; set; } = Caller.Unrestricted;

    /// <summary>The problem with which the request was answered; null if there was none.</summary>
    public Problem? Problem { get; private set; }

    /// <summary>For the audit log: the user whose password was tried; null if none was.</summary>
    public string? ClaimedUser { get; set; }

    /// <summary>For the audit log: why a JWT was refused; null if none was.</summary>
    public string? TokenFault { get; set; }

    /// <summary>For the audit log: what an administrator asks for, as JSON without secrets.</summary>
    public byte[]? AuditedChange { get; set; }

    /// <summary>Null unless the client has presented one, and the server has verified it.</summary>
    public X509Certificate2? ClientCertificate => features.Get<ITlsConnectionFeature>()?.ClientCertificate;

    public IPAddress? ClientAddress => features.Get<IHttpConnectionFeature>()?.RemoteIpAddress switch
    {
        { IsIPv4MappedToIPv6: true } mapped => mapped.MapToIPv4(),
        var address => address,
    };

    /// <summary>GET also for HEAD, which is the same request: only the body of its answer stays away.</summary>
    public string Method => IsHead ? HttpMethods.Get : _request.Method;

    /// <summary>As on the wire, with zero bytes marked; without the prefix under which an application has the store.</summary>
    public string RawTarget => mount?.Target ?? _request.RawTarget;

    /// <summary>Null in a stand-alone node.</summary>
    public Mount? Mount => mount;

    /// <summary>Absent when the request announces no length; it may have a body all the same.</summary>
    public long? ContentLength => _request.Headers.ContentLength;

    public IHeaderDictionary RequestHeaders => _request.Headers;

    /// <summary>Only the head of the answer is wanted.</summary>
    public bool IsHead => HttpMethods.IsHead(_request.Method);

    public PipeReader RequestBody =>
        field ??= new PacedReader(features.GetRequiredFeature<IRequestBodyPipeFeature>(), Memory);

    public StringValues IfMatch => _request.Headers.IfMatch;

    public StringValues IfNoneMatch => _request.Headers.IfNoneMatch;

    public StringValues IdempotencyKey => _request.Headers[StoreHeaders.IdempotencyKey];

    public StringValues UpdateTurn => _request.Headers[StoreHeaders.UpdateTurn];

    public StringValues WriteNumber => _request.Headers[StoreHeaders.WriteNumber];

    /// <summary>Of a request that is done only for a lock's holder.</summary>
    public StringValues LockToken => _request.Headers[StoreHeaders.LockToken];

    public StringValues Range => _request.Headers.Range;

    public StringValues IfRange => _request.Headers.IfRange;

    /// <summary>As <see cref="Targets.DigestHeader"/>.</summary>
    public StringValues ReprDigest => _request.Headers[StoreHeaders.ReprDigest];

    /// <summary>As <see cref="Targets.DigestHeader"/>.</summary>
    public StringValues ContentDigest => _request.Headers[StoreHeaders.ContentDigest];

    /// <summary>The client reads the parts of large values itself.</summary>
    public bool WantsObjectHead => _request.Headers[StoreHeaders.Object] == "head";

    public StringValues Accept => _request.Headers.Accept;

    /// <summary>Of a client that has lost its event stream and goes on with another one.</summary>
    public StringValues LastEventId => TokenHeaders.Read(_request.Headers, StoreHeaders.LastEventId);

    /// <summary>Cancelled when the client is gone.</summary>
    public CancellationToken Gone => features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;

    /// <summary>Clients that read in sessions send back what the last answer had.</summary>
    public StringValues SessionToken => TokenHeaders.Read(_request.Headers, StoreHeaders.SessionToken);

    /// <summary>As it will be sent, or was.</summary>
    public int Status => _response.StatusCode;

    public bool HasStarted => _response.HasStarted;

    private PipeWriter ResponseBody =>
        field ??= new PacedWriter(features.GetRequiredFeature<IHttpResponseBodyFeature>(), Memory);

    /// <summary>Whether the request came over TLS.</summary>
    public bool IsTls => mount?.IsTls ?? features.Get<ITlsConnectionFeature>() is not null;

    /// <summary>A node's announced address, with the scheme and prefix that this request's client uses.</summary>
    public string AddressOf(string announced) =>
        mount?.AddressOf(announced) ?? (IsTls ? Node.Certificates.HttpsAddress.Of(announced) : announced);
    /// <summary>Forgets what the connection's previous request has left.</summary>
    public void Reset()
    {
        (Store, Caller, Problem) = (null!, Caller.Unrestricted, null);
        (ClaimedUser, TokenFault, AuditedChange, _bodyToken) = (null, null, null, null);
    }

    /// <summary>Gives the response its session token.</summary>
    /// <param name="all">The request's token, combined with what <paramref name="reply"/> saw.</param>
    public void SetSession(SessionToken all, KvReply reply) =>
        _bodyToken = all.IsEmpty ? null : TokenHeaders.Write(_request.Headers, _response.Headers, all, reply);

    public void SetCookie(string cookie) => _response.Headers.SetCookie = cookie;

    /// <summary>The client's next request needs another connection. Later versions than HTTP/1.1 forbid this header.</summary>
    public void IsLast()
    {
        if (HttpProtocol.IsHttp11(_request.Protocol) || HttpProtocol.IsHttp10(_request.Protocol))
        {
            _response.Headers.Connection = "close";
        }
    }

    public void NoContent(Revision revision)
    {
        _response.StatusCode = StatusCodes.Status204NoContent;
        _response.Headers.ETag = EntityTag.Of(revision);
        _response.Headers.CacheControl = KeepNothing;
    }

    /// <summary>What the client has is the value at this revision.</summary>
    public void NotModified(Revision revision)
    {
        _response.StatusCode = StatusCodes.Status304NotModified;
        Describe(revision, expiresIn: null);
        _response.Headers.CacheControl = AskEachTime;
    }

    /// <summary>A key's value as it is at <paramref name="revision"/>.</summary>
    /// <param name="expiresIn">Null: it stays.</param>
    public ValueTask<FlushResult> ValueAsync(ReadOnlyMemory<byte> value, string mediaType, Revision revision, TimeSpan? expiresIn)
    {
        Describe(revision, expiresIn);
        _response.StatusCode = StatusCodes.Status200OK;

        // The head of a large value has the value's ETag, so a cache that kept it could revalidate it as the value.
        return BodyAsync(
            value, mediaType, WantsObjectHead && ObjectHead.Of(value) is not null ? KeepNothing : AskEachTime);
    }

    /// <summary>A value that is written to the result.</summary>
    /// <param name="range">Null: the whole.</param>
    public PipeWriter BeginObject(Found found, ObjectHead head, Targets.ByteRange? range)
    {
        var headers = _response.Headers;
        headers.AcceptRanges = "bytes";
        headers[StoreHeaders.ReprDigest] = Targets.DigestHeader.Of(head.Sha256);
        _response.StatusCode = StatusCodes.Status200OK;
        headers.ContentLength = head.Length;
        if (range is var (from, length))
        {
            _response.StatusCode = StatusCodes.Status206PartialContent;
            headers.ContentLength = length;
            headers.ContentRange = string.Create(CultureInfo.InvariantCulture, $"bytes {from}-{from + length - 1}/{head.Length}");
        }

        Describe(found.Revision, found.ExpiresIn);
        headers.ContentType = "application/octet-stream";
        headers.CacheControl = AskEachTime;
        return ResponseBody;
    }

    /// <param name="revision">What a write has made; the body is something else.</param>
    public ValueTask<FlushResult> ContentAsync(ReadOnlyMemory<byte> body, string mediaType, Revision? revision = null)
    {
        _response.StatusCode = StatusCodes.Status200OK;
        if (revision is { } number)
        {
            _response.Headers.ETag = EntityTag.Of(number);
        }

        return BodyAsync(body, mediaType, KeepNothing);
    }

    /// <param name="location">Where it is said what becomes of the request.</param>
    public ValueTask<FlushResult> AcceptedAsync(ReadOnlyMemory<byte> body, string mediaType, string location)
    {
        _response.StatusCode = StatusCodes.Status202Accepted;
        _response.Headers.Location = location;
        return BodyAsync(body, mediaType, KeepNothing);
    }

    public ValueTask<FlushResult> ProblemAsync(Problem problem)
    {
        (Problem, _response.StatusCode) = (problem, problem.Status);
        var headers = _response.Headers;
        if (problem.Status == StatusCodes.Status401Unauthorized)
        {
            // Naming Basic as well would make browsers show their own dialog over the console.
            headers.WWWAuthenticate = "Bearer realm=\"sharded-kv\"";
        }

        if (problem.Allow is { } allow)
        {
            headers.Allow = allow;
        }

        if (problem.Current is { } current)
        {
            headers.ETag = EntityTag.Of(current.Revision);
        }

        if (problem.RetryAfter is not null)
        {
            headers.RetryAfter = problem.RetryAfterText;
        }

        if (problem.AcceptEncoding is { } coding)
        {
            headers.AcceptEncoding = coding;
        }

        if (problem.Location is { } location)
        {
            headers.Location = location;
        }

        if (problem.ValueLength is { } length)
        {
            headers.ContentRange = string.Create(CultureInfo.InvariantCulture, $"bytes */{length}");
        }

        if (ReferenceEquals(problem.Type, ProblemTypes.Busy))
        {
            Memory.NoteBusy();
        }

        if (problem.Close)
        {
            IsLast();
        }

        return BodyAsync(problem.Body, Problem.MediaType, KeepNothing);
    }

    /// <summary>A body without an announced end: what is written to it is sent as chunks, and waits when the client does not keep up.</summary>
    public PipeWriter Begin(string mediaType)
    {
        _response.StatusCode = StatusCodes.Status200OK;
        _response.Headers.ContentType = mediaType;
        _response.Headers.CacheControl = KeepNothing;
        return ResponseBody;
    }

    /// <summary>Server-sent events. The stream ends with its connection, so that the client's next one may lead to another node.</summary>
    public PipeWriter BeginEvents()
    {
        IsLast();
        features.Get<ClientConnection>()?.ExpectAcknowledgements();

        return BeginStream("text/event-stream");
    }

    /// <summary>A body whose parts the client needs as soon as they are written.</summary>
    public PipeWriter BeginStream(string mediaType)
    {
        // nginx and its like would collect them until they fill a page.
        _response.Headers[StoreHeaders.XAccelBuffering] = "no";
        return Begin(mediaType);
    }

    /// <summary>A browser gives the answer to no page of another site, and takes it for nothing but what it is.</summary>
    public void KeepFromOtherSites()
    {
        _response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        _response.Headers.XContentTypeOptions = "nosniff";
    }

    /// <param name="location">Seen from the target's folder.</param>
    public void Redirect(string location)
    {
        _response.StatusCode = StatusCodes.Status302Found;
        _response.Headers.Location = location;
    }

    /// <summary>A file of the console. Browsers run nothing in it but its own scripts, which speak with this node alone.</summary>
    public ValueTask<FlushResult> PageAsync(ReadOnlyMemory<byte> content, string mediaType, string tag)
    {
        var headers = _response.Headers;
        headers.ContentSecurityPolicy = "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";
        headers.ETag = tag;
        if (IfNoneMatch == tag)
        {
            _response.StatusCode = StatusCodes.Status304NotModified;
            headers.CacheControl = AskEachTime;
            return default;
        }

        _response.StatusCode = StatusCodes.Status200OK;
        return BodyAsync(content, mediaType, AskEachTime);
    }

    /// <summary>The client has no reason to ask again.</summary>
    public void NoContent() => _response.StatusCode = StatusCodes.Status204NoContent;

    /// <summary>Breaks the connection off, so that nobody takes what was sent for whole.</summary>
    public void Abort() => features.GetRequiredFeature<IHttpRequestLifetimeFeature>().Abort();

    private void Describe(Revision revision, TimeSpan? expiresIn)
    {
        _response.Headers.ETag = EntityTag.Of(revision);
        _response.Headers.Vary = StringValues.Concat(_response.Headers.Vary, StoreHeaders.Object);
        if (expiresIn is { } time)
        {
            _response.Headers[StoreHeaders.ExpiresIn] =
                string.Create(CultureInfo.InvariantCulture, $"{(long)time.TotalMilliseconds}ms");
        }
    }

    private ValueTask<FlushResult> BodyAsync(ReadOnlyMemory<byte> body, string mediaType, StringValues caching)
    {
        body = _bodyToken is null ? body : ShortTokens.Wrap(_bodyToken, body.Span);
        var headers = _response.Headers;
        if (!IsHead && !Memory.TryHoldResponse(body.Length, mayRefuse: Method == HttpMethods.Get && Status == 200))
        {
            headers.Remove("ETag");
            return ProblemAsync(BusyProblems.NoMemory);
        }

        headers.ContentType = mediaType;
        headers.ContentLength = body.Length;
        headers.CacheControl = caching;
        if (IsHead)
        {
            return default;
        }

        // The first write carries the head along, in one send.
        return ResponseBody.WriteAsync(body);
    }
}
