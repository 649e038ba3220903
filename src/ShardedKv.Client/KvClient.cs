using System.Runtime.CompilerServices;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>
/// A cluster's keys, over HTTP, for programs without an actor system. It takes the requests and gives the replies of the embedded store. What a node cannot answer is asked of
/// the next one; a write is sent until its outcome is known, and done once. Any thread may call; one client serves a whole program.
/// </summary>
/// <example><code>
/// using var client = new KvClient(new KvClientOptions([new Uri("http://127.0.0.1:8080")]));
/// var answer = await client.AskAsync(new Put(Key.FromText("owner"), "dave"u8.ToArray()));
/// if (answer.Reply is Done done) { Console.WriteLine(done.Revision); }
/// </code></example>
public sealed class KvClient(KvClientOptions options) : IDisposable
{
    private readonly ClusterHttp _cluster = new(options);
    private readonly WriteNumbers _numbers = new(TimeProvider.System);

    internal TimeSpan Timeout => options.Timeout;

    /// <summary>The same keys for what takes any store: the contract's own extensions.</summary>
    public IKvStore Store => new StoreOf(this);

    /// <returns>Within <see cref="KvClientOptions.Timeout"/>. An error of the store or the network is a reply, not an exception.</returns>
    /// <exception cref="WriteCanceledException">The caller gave a write up; it names the key to ask with.</exception>
    /// <exception cref="OperationCanceledException">The caller gave a read up.</exception>
    public Task<KvAnswer> AskAsync(KvRequest request, AskOptions? with = null, CancellationToken cancellation = default) => WithinAsync(options.Timeout, request, with, cancellation);

    /// <summary>All rows of a scan, whatever its size, in its order. Two parts are in memory at most, and each is asked of whichever node answers.</summary>
    /// <remarks>A row's key and value are slices of its part, up to some megabytes: copy what is kept for long.</remarks>
    /// <param name="scan">Its <see cref="Scan.Limit"/> is that of a part; not with <see cref="ScanContent.Count"/>, whose one answer <see cref="AskAsync"/> gives.</param>
    /// <exception cref="ScanException">No node can go on within <see cref="KvClientOptions.Timeout"/>. What was shown before is true, and the exception says where to go on.</exception>
    /// <exception cref="OperationCanceledException">The caller gave it up.</exception>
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
            var next = answer is NodeAnswer.Answered { IsSuccess: true, Body: var body } ? ScanExchange.NextOf(body.Span) : null;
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
            KvExchange.Of(request).With("Session-Token", with?.SessionToken ?? KvExchange.TokenOf(request)) with { IsRepeatable = true }, options.Timeout, cancellation);
    }

    /// <summary>Changes as they happen, until it is cancelled: through restarts, and at whichever node answers. The first answer has none and says that the watch has begun.</summary>
    /// <remarks>A node answers after some seconds also when nothing has changed; that is passed on, with a newer <see cref="Watched.Next"/> to go on from later.</remarks>
    /// <exception cref="WatchException">The watch could not begin within <see cref="KvClientOptions.Timeout"/>, or cannot go on: changes are missing (<see cref="Compacted"/>).</exception>
    /// <exception cref="OperationCanceledException">The caller gave it up.</exception>
    public IAsyncEnumerable<Watched> WatchAsync(Watch watch, CancellationToken cancellation = default) => Store.WatchAsync(watch, null, cancellation);

    /// <inheritdoc cref="KvStoreObjects.PutObjectAsync"/>
    public Task<KvReply> PutObjectAsync(Key key, Stream content, ObjectPut? with = null, CancellationToken cancellation = default) => Store.PutObjectAsync(key, content, with, cancellation);

    /// <inheritdoc cref="KvStoreObjects.OpenObjectAsync"/>
    public Task<Stream?> OpenObjectAsync(Key key, CancellationToken cancellation = default) => Store.OpenObjectAsync(key, cancellation);

    /// <summary>Waits for a lock, in the order of arrival and through outages, and renews it until it is disposed.</summary>
    /// <inheritdoc cref="KvStoreLocks.LockAsync"/>
    public Task<HeldLock> LockAsync(Key name, TimeSpan? lasts = null, CancellationToken cancellation = default) => Store.LockAsync(name, lasts, cancellation);

    /// <inheritdoc cref="KvStoreLocks.TryLockAsync"/>
    public Task<HeldLock?> TryLockAsync(Key name, TimeSpan? lasts = null, CancellationToken cancellation = default) => Store.TryLockAsync(name, lasts, cancellation);

    /// <inheritdoc />
    public void Dispose() => _cluster.Dispose();

    private async Task<KvAnswer> WithinAsync(TimeSpan timeout, KvRequest request, AskOptions? with, CancellationToken cancellation)
    {
        var sent = KvExchange.Of(request).With("Session-Token", with?.SessionToken ?? KvExchange.TokenOf(request)).With("Lock-Token", request.Holding?.ToString());
        if (request is not KvWrite write)
        {
            return KvExchange.Read(request, await _cluster.SendAsync(sent with { IsRepeatable = true }, timeout, cancellation).ConfigureAwait(false));
        }

        var given = with?.IdempotencyKey ?? write.Id?.ToString();
        var key = given ?? Guid.NewGuid().ToString("n");
        try
        {
            var named = sent.With("Idempotency-Key", key) with { IsRepeatable = true };
            if (given is not null)
            {
                return KvExchange.Read(request, await _cluster.SendAsync(named, timeout, cancellation).ConfigureAwait(false)) with { IdempotencyKey = given };
            }

            using var number = _numbers.Take();
            var answer = await _cluster.SendAsync(named.With("Write-Number", number.ToString()), timeout, cancellation).ConfigureAwait(false);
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

    /// <summary>For what the contract's own extensions do with any store.</summary>
    private sealed class StoreOf(KvClient client) : IKvStore
    {
        public async Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            (await client.WithinAsync(deadline ?? client.Timeout, request, null, cancellation).ConfigureAwait(false)).Reply;
    }
}
