using System.Runtime.CompilerServices;
using System.Text.Json;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client;

/// <summary>
/// An HTTP client for the store, for programs without an actor system. It uses the same requests and replies as the
/// embedded store. It is thread-safe, so create one and share it.
/// </summary>
/// <remarks>
/// <para>
/// The client fails over to other nodes, and retries a write until its outcome is known or
/// <see cref="KvClientOptions.Timeout"/> has passed. Its retries never apply a write twice.
/// </para>
/// <para>
/// The client has an <c>ActivitySource</c> and a <c>Meter</c>, both named <c>ShardedKv.Client</c>. Each
/// <c>AskAsync</c>, with its retries, is one span and one value of <c>db.client.operation.duration</c>. Their
/// attributes are <c>db.system.name</c>, <c>db.operation.name</c> and, after a failure, <c>error.type</c>. Keys are not
/// recorded.
/// </para>
/// </remarks>
/// <example><code>
/// using var client = new KvClient(new KvClientOptions([new Uri("http://127.0.0.1:8080")]));
/// var answer = await client.AskAsync(new Put(Key.FromText("owner"), "dave"u8.ToArray()));
/// if (answer.Reply is Done done) { Console.WriteLine(done.Revision); }
/// </code></example>
/// <param name="options">The nodes' addresses and other options.</param>
/// <exception cref="ArgumentException">
/// A header, a certificate or the handler in <paramref name="options"/> cannot be used.
/// </exception>
public sealed class KvClient(KvClientOptions options)
    : IKvStore, IServesBlockingCalls, IStoreInternals, IDisposable
{
    private readonly ClusterHttp _cluster = new(options);
    private readonly WriteNumbers _numbers = new(TimeProvider.System);

    TimeSpan IStoreInternals.Deadline => options.Timeout;

    /// <summary>
    /// This client as an <see cref="IKvStore"/>, whose <see cref="IKvStore.AskAsync"/> returns only the reply.
    /// </summary>
    public IKvStore Store => this;

    /// <summary>Sends a request and returns its result within <see cref="KvClientOptions.Timeout"/>.</summary>
    /// <param name="request">The request. Each request type documents its replies.</param>
    /// <param name="with">An idempotency key or a session token.</param>
    /// <returns>The result. A failure of the store or the network is a reply, not an exception.</returns>
    /// <exception cref="WriteCanceledException">
    /// A write was cancelled. The exception has the idempotency key with which to learn its outcome.
    /// </exception>
    /// <exception cref="OperationCanceledException">A read was cancelled.</exception>
    public Task<KvAnswer> AskAsync(KvRequest request, AskOptions? with = null, CancellationToken cancellation = default) => WithinAsync(options.Timeout, request, with, cancellation);

    async Task<int?> IStoreInternals.GetLevelAsync(CancellationToken cancellation)
    {
        var request = NodeRequest.To(ClusterRoutes.Configuration);
        if (await _cluster.SendAsync(request, options.Timeout, cancellation).ConfigureAwait(false)
            is not NodeAnswer.Answered { IsSuccess: true, Body: var body })
        {
            return null;
        }

        using var configuration = JsonDocument.Parse(body);
        return configuration.RootElement.GetProperty("featureLevel").GetInt32();
    }

    async Task<KvReply> IKvStore.AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        var answer = await WithinAsync(deadline ?? options.Timeout, request, null, cancellation).ConfigureAwait(false);
        return answer.SessionToken is { } token ? answer.Reply with { ReceivedToken = token } : answer.Reply;
    }

    /// <summary>
    /// Yields every row of a scan, in order. At most two pages are in memory, and each can come from a different node.
    /// </summary>
    /// <remarks>
    /// A row's key and value share the memory of its page, which can be several megabytes. Copy the ones that you keep
    /// for long.
    /// </remarks>
    /// <param name="scan">The scan. Its <see cref="Scan.Limit"/> is the page size, not a limit on the total.</param>
    /// <param name="with">A session token.</param>
    /// <exception cref="ScanException">
    /// No node returned the next page within <see cref="KvClientOptions.Timeout"/>. The rows before it are valid, and
    /// <see cref="ScanException.After"/> says where to continue.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// The scan asks for <see cref="ScanContent.Count"/>. Send such a scan with <see cref="AskAsync"/>.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public async IAsyncEnumerable<ScannedRow> ScanAsync(Scan scan, AskOptions? with = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        if (scan.Content == ScanContent.Count)
        {
            throw new ArgumentException("A scan that only counts returns no rows. Use AskAsync for it.", nameof(scan));
        }

        Task<NodeAnswer>? asked = null;
        while (true)
        {
            // The nodes look for the next rows while these are read here.
            var answer = await (asked ?? SendAsync(scan)).ConfigureAwait(false);
            var next = answer is NodeAnswer.Answered { IsSuccess: true, Body: var body }
                ? ListingReader.NextOf(body.Span)
                : null;
            asked = next is null ? null : SendAsync(scan with { After = next });
            var reply = KvExchange.Read(scan, answer).Reply;
            if (reply is not Scanned part)
            {
                throw new ScanException(reply, scan.After);
            }

            foreach (var row in part.Rows)
            {
                yield return row;
            }

            if (part.Next is null)
            {
                yield break;
            }

            scan = scan with { After = part.Next };
        }

        Task<NodeAnswer> SendAsync(Scan request) => _cluster.SendAsync(
            (KvExchange.Of(request) with { IsRepeatable = true })
                .With(StoreHeaders.SessionToken, with?.SessionToken ?? KvExchange.TokenOf(request)),
            options.Timeout,
            cancellation);
    }

    /// <summary>
    /// Yields changes as they happen until it is cancelled, and continues at another node when one fails. The first
    /// result of a new watch has no changes and confirms that the watch has started.
    /// </summary>
    /// <remarks>
    /// When nothing changes, a result without changes arrives every few seconds. To continue later, save the
    /// <see cref="Watched.Next"/> of the last result that you have handled.
    /// </remarks>
    /// <exception cref="WatchException">
    /// The watch could not start within <see cref="KvClientOptions.Timeout"/>, or cannot continue because changes are
    /// missing (<see cref="Compacted"/>).
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public IAsyncEnumerable<Watched> WatchAsync(Watch watch, CancellationToken cancellation = default) => Store.WatchAsync(watch, null, cancellation);

    /// <inheritdoc cref="KvStoreObjects.PutObjectAsync"/>
    public Task<KvReply> PutObjectAsync(Key key, Stream content, ObjectPut? with = null, CancellationToken cancellation = default) => Store.PutObjectAsync(key, content, with, cancellation);

    /// <inheritdoc cref="KvStoreObjects.OpenObjectAsync"/>
    public Task<Stream?> OpenObjectAsync(Key key, CancellationToken cancellation = default) => Store.OpenObjectAsync(key, cancellation);

    /// <inheritdoc cref="KvStoreLocks.LockAsync"/>
    public Task<HeldLock> LockAsync(Key name, TimeSpan? lasts = null, CancellationToken cancellation = default) => Store.LockAsync(name, lasts, cancellation);

    /// <inheritdoc cref="KvStoreLocks.TryLockAsync"/>
    public Task<HeldLock?> TryLockAsync(Key name, TimeSpan? lasts = null, CancellationToken cancellation = default) => Store.TryLockAsync(name, lasts, cancellation);

    /// <summary>
    /// Closes the client's connections. A <see cref="KvClientOptions.Handler"/> that you supplied is not disposed.
    /// </summary>
    public void Dispose() => _cluster.Dispose();

    /// <summary>Asks a node what the client's user may do.</summary>
    /// <returns>Null if the client has no credentials.</returns>
    internal async Task<NodeAnswer?> AskForCallerAsync(TimeSpan timeout, CancellationToken cancellation) =>
        options.IdentifiesUser
            ? await _cluster.SendAsync(NodeRequest.To(AuthRoutes.Caller), timeout, cancellation).ConfigureAwait(false)
            : null;

    private Task<KvAnswer> WithinAsync(
        TimeSpan timeout, KvRequest request, AskOptions? with, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        return ClientTelemetry.ObserveAsync(request, () => ExchangeAsync(timeout, request, with, cancellation));
    }

    private async Task<KvAnswer> ExchangeAsync(
        TimeSpan timeout, KvRequest request, AskOptions? with, CancellationToken cancellation)
    {
        var sent = KvExchange.Of(request)
            .With(StoreHeaders.SessionToken, with?.SessionToken ?? KvExchange.TokenOf(request))
            .With(StoreHeaders.LockToken, request.Holding?.ToString());
        if (request is not (KvWrite or ReleaseLock))
        {
            return KvExchange.Read(request, await _cluster.SendAsync(sent with { IsRepeatable = true }, timeout, cancellation).ConfigureAwait(false));
        }

        var given = with?.IdempotencyKey ?? request.Identity?.Id.ToString();
        var key = given ?? Guid.NewGuid().ToString("n");
        try
        {
            var named = sent.With(StoreHeaders.IdempotencyKey, key) with { IsRepeatable = true };
            if (given is not null)
            {
                named = named.With(StoreHeaders.WriteNumber, HeaderOf((request as KvWrite)?.Number));
                return KvExchange.Read(request, await _cluster.SendAsync(named, timeout, cancellation).ConfigureAwait(false)) with { IdempotencyKey = given };
            }

            with?.KeyGenerated?.Invoke(key);
            using var number = _numbers.Take();
            var numbered = named.With(StoreHeaders.WriteNumber, HeaderOf(number.Number));
            var answer = await _cluster.SendAsync(numbered, timeout, cancellation).ConfigureAwait(false);
            if (answer is NodeAnswer.Answered { Status: 501 })
            {
                // A cluster whose nodes do not all know of such keys yet is asked once without.
                number.IsAnswered = true;
                return Read(await _cluster.SendAsync(sent, timeout, cancellation).ConfigureAwait(false));
            }

            var read = Read(answer);
            number.IsAnswered = !IsOpen(read.Reply);
            return number.IsAnswered ? read : read with { IdempotencyKey = key };
        }
        catch (OperationCanceledException canceled) when (cancellation.IsCancellationRequested)
        {
            throw new WriteCanceledException(key, canceled);
        }

        // If the caller sends the same request again, it gets a new key and could be applied twice.
        KvAnswer Read(NodeAnswer answer)
        {
            var read = KvExchange.Read(request, answer);
            return read with { Reply = read.Reply.FinalFor(request) };
        }
    }

    private static bool IsOpen(KvReply reply) => reply is OutcomeUnknown || (reply is ManyAnswered many && many.Replies.Any(IsOpen));

    private static string? HeaderOf(WriteNumber? number) =>
        number is null ? null : FormattableString.Invariant($"{number.Client:n};{number.Value};{number.Done}");
}
