using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv;

/// <summary>
/// A view of a store with its own key prefix, serializer, timeout or fencing token. It is immutable and thread-safe.
/// Get one from the methods of <see cref="KvViews"/>, such as <c>store.WithPrefix("shop/")</c>.
/// </summary>
/// <remarks>
/// A view is an <see cref="IKvStore"/> too, so it has all typed methods, and it also applies its prefix, timeout and
/// token to the requests that you give to <see cref="AskAsync"/>.
/// </remarks>
public sealed class KvStore : IKvStore, IScopedStore, IServesBlockingCalls
{
    /// <summary>
    /// The longest value that the typed methods write or read: 64 MiB, because they hold it in memory. Use
    /// <see cref="KvStoreObjects"/> to stream longer ones.
    /// </summary>
    public const int ValueBytesMax = 64 * 1024 * 1024;

    internal KvStore(IKvStore whole, ViewOptions options) => (Whole, Options) = (whole, options);

    IKvStore IScopedStore.Whole => Whole;

    LockToken? IScopedStore.Fence => Options.Fence;

    internal IKvStore Whole { get; }

    internal ViewOptions Options { get; }

    /// <summary>How long one request is tried.</summary>
    internal TimeSpan Timeout => Options.Timeout ?? IHasDeadline.Of(Whole);

    /// <inheritdoc />
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (Options.Fence is { } fence && request.Holding is null && (request is KvWrite || request.Type.IsOperation))
        {
            request = request with { Holding = fence };
        }

        return Options.Prefix is { } prefix
            ? AskWithinAsync(prefix, request, deadline ?? Options.Timeout, cancellation)
            : BlockingCall.AskAsync(Whole, request, deadline ?? Options.Timeout, cancellation);
    }

    Key IScopedStore.WholeKeyOf(Key key) => Options.Prefix?.Add(key) ?? key;

    internal static KvStore Of(IKvStore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        return store as KvStore ?? new KvStore(store, ViewOptions.Default);
    }

    private static Rejected? RefusalOf(KvRequest request) =>
        request.Type.Subject == Subject.Shard || ReservedKeys.Contains(request.Key.Span)
            ? new Rejected(
                RejectReason.Malformed,
                "a store with a prefix cannot reach whole shards or the parts of large values; "
                + "use the store without a prefix, or call the methods for large values directly on the view")
            : null;

    private async Task<KvReply> AskWithinAsync(
        KeyPrefix prefix, KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        if (RefusalOf(request) is { } refusal)
        {
            return refusal;
        }

        try
        {
            request = request.WithPrefix(prefix);
        }
        catch (KeyBoundsException)
        {
            return new Rejected(
                RejectReason.KeyBounds, $"together with the store's prefix, a key is longer than {Key.BytesMax} bytes");
        }

        try
        {
            var reply = await BlockingCall.AskAsync(Whole, request, deadline, cancellation).ConfigureAwait(false);
            return reply.WithoutPrefix(prefix);
        }
        catch (WatchCanceledException canceled)
        {
            WatchCanceledException.ThrowIfAdvanced(request, canceled.Last.WithoutPrefix(prefix), cancellation);
            throw;
        }
    }
}

/// <summary>What distinguishes a <see cref="KvStore"/> from the store under it. Null means none, or its default.
/// </summary>
internal sealed record ViewOptions(IKvSerializer Serializer, KeyPrefix? Prefix, TimeSpan? Timeout, LockToken? Fence)
{
    public static readonly ViewOptions Default = new(new KvJsonSerializer(), null, null, null);
}
