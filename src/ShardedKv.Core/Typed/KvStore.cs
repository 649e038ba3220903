using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>
/// A view of a store with its own key prefix, serializer, timeout, read tier or fencing token. It is thread-safe.
/// Get one from the methods of <see cref="KvViews"/>, such as <c>store.WithPrefix("shop/")</c>.
/// </summary>
/// <remarks>
/// A view is an <see cref="IKvStore"/> too, so it has all typed methods, and it also applies its prefix, timeout, read
/// tier and token to the requests that you give to <see cref="AskAsync"/>.
/// </remarks>
public sealed class KvStore : IKvStore, IScopedStore, IServesBlockingCalls
{
    /// <summary>
    /// The longest value that the typed methods write or read: 64 MiB, because they hold it in memory. Use
    /// <see cref="KvStoreObjects"/> to stream longer ones.
    /// </summary>
    public const int ValueBytesMax = 64 * 1024 * 1024;

    internal KvStore(IKvStore whole, ViewOptions options) =>
        (Whole, Options, Region) = (whole, options, whole is IStoreInternals { IsRegion: true } own ? own : null);

    /// <summary>
    /// What this view's session has read and written so far, or null if the view has no session. Give it to
    /// <see cref="KvViews.WithReadTier"/> to continue the session at another node or in another process.
    /// </summary>
    public SessionToken? SessionToken => Options.Session?.Token;

    IKvStore IScopedStore.Whole => Whole;

    LockToken? IScopedStore.Fence => Options.Fence;

    TimeSpan? IScopedStore.Timeout => Options.Timeout;

    internal IKvStore Whole { get; }

    internal ViewOptions Options { get; }

    /// <summary>Null unless the store under this view is a region of this process.</summary>
    internal IStoreInternals? Region { get; }

    /// <summary>How long one request is tried.</summary>
    internal TimeSpan Timeout => Options.Timeout ?? IStoreInternals.Of(Whole).Deadline;

    /// <inheritdoc />
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (Options.Fence is { } fence && request.Holding is null && (request is KvWrite || request.Type.IsOperation))
        {
            request = request with { Holding = fence };
        }

        // The holder of a lock must see what the holders before it have written.
        if (request.ReadAt is ReadTier.LinearizableTier && Options is { Fence: null, CurrentTier: { } tier })
        {
            request = request.WithTier(tier);
        }

        if (Options.Session is not null && request is Transaction { OutcomeOnly: true } transaction)
        {
            request = transaction with { OutcomeOnly = false };
        }

        var reply = Options.Prefix is { } prefix
            ? AskWithinAsync(prefix, request, deadline ?? Options.Timeout, cancellation)
            : BlockingCall.AskAsync(Whole, request, deadline ?? Options.Timeout, cancellation);
        return Options.Session is { } session ? AddAsync(session, reply) : reply;
    }

    void IScopedStore.AddToSession(KvReply reply) => Options.Session?.Add(reply);

    Key IScopedStore.WholeKeyOf(Key key) => Options.Prefix?.Add(key) ?? key;

    internal static KvStore Of(IKvStore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        return store as KvStore ?? (store as IStoreInternals)?.View ?? new KvStore(store, ViewOptions.Default);
    }

    /// <summary>The view for methods that decide by what they read, and would fail or repeat for ever on old data.
    /// </summary>
    internal static KvStore LinearizableOf(IKvStore store) =>
        Of(store) is var view && view.Options.Tier is null ? view : new(view.Whole, view.Options with { Tier = null });

    internal KvStore WithoutPrefix() => Options.Prefix is null ? this : new(Whole, Options with { Prefix = null });

    /// <summary>The keys of reminders and collections lie outside of any prefix. No string names such a key.</summary>
    internal KvStore ViewFor(Key key) => PersistenceKeys.IsProtected(key.Span) ? WithoutPrefix() : this;

    private static async Task<KvReply> AddAsync(ViewSession session, Task<KvReply> asked)
    {
        var reply = await asked.ConfigureAwait(false);
        session.Add(reply);
        return reply;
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

    public ReadTier? Tier { get; init; }

    /// <summary>It stays when the tier changes, so that the session also covers what such a view writes.</summary>
    public ViewSession? Session { get; init; }

    /// <summary>The tier of the next read. That of a session has the session's newest token.</summary>
    public ReadTier? CurrentTier => Tier is ReadTier.SessionTier ? ReadTier.Session(Session!.Token) : Tier;
}
