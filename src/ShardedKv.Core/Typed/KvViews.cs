using System.Text.Json.Serialization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Creates views of a store. Views are cheap, can be combined, and leave the original unchanged.</summary>
public static class KvViews
{
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns a view that sees only the keys and locks that begin with <paramref name="prefix"/>, and names them
    /// without it. The prefix is added to any that the store already has.
    /// </summary>
    /// <exception cref="KeyBoundsException">The prefix leaves no room for a key.</exception>
    public static KvStore WithPrefix(this IKvStore store, string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var view = KvStore.Of(store);
        if (prefix.Length == 0)
        {
            return view;
        }

        var added = TextKeys.Of(prefix);
        var whole = view.Options.Prefix?.Add(added) ?? added;
        return whole.Memory.Length < Key.BytesMax
            ? new KvStore(view.Whole, view.Options with { Prefix = new KeyPrefix(whole) })
            : throw new KeyBoundsException(whole.Memory.Length + 1);
    }

    /// <summary>Returns a view whose typed methods convert values with <paramref name="serializer"/>.</summary>
    public static KvStore WithSerializer(this IKvStore store, IKvSerializer serializer)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        return Change(store, options => options with { Serializer = serializer });
    }

    /// <summary>Returns a view that converts values to JSON with source-generated code.</summary>
    public static KvStore WithSerializer(this IKvStore store, JsonSerializerContext context) =>
        store.WithSerializer(new KvJsonSerializer(context));

    /// <summary>
    /// Returns a view that tries each request for this long, instead of for the store's own deadline. It is also how
    /// long an update or a transaction is repeated after conflicts.
    /// </summary>
    /// <param name="timeout">More than zero, and at most one day.</param>
    public static KvStore WithTimeout(this IKvStore store, TimeSpan timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout, TimeoutMax);
        return Change(store, options => options with { Timeout = timeout });
    }

    /// <summary>
    /// Returns a view whose gets, listings and counts use <paramref name="tier"/>, so that a nearby replica can serve
    /// them. So does each <see cref="Get"/>, <see cref="GetMany"/> and <see cref="Scan"/> with the default tier.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Updates, transactions, locks and elections still read the newest data, and so does a view with a fencing token.
    /// </para>
    /// <para>
    /// <see cref="ReadTier.Session"/> starts a new session at the given token. The view, and the other views that you
    /// make from it, add every reply to <see cref="KvStore.SessionToken"/>, so they read their own writes.
    /// </para>
    /// </remarks>
    public static KvStore WithReadTier(this IKvStore store, ReadTier tier)
    {
        ArgumentNullException.ThrowIfNull(tier);
        if (tier is ReadTier.SessionTier { Token: null })
        {
            throw new ArgumentException("A session needs a token. Start one with SessionToken.Empty.", nameof(tier));
        }

        return Change(store, options => options with
        {
            Tier = tier is ReadTier.LinearizableTier ? null : tier,
            Session = tier is ReadTier.SessionTier session ? new ViewSession(session.Token) : options.Session,
        });
    }

    /// <summary>
    /// Returns a view that sends the lock's fencing token with every write and every read of one key, so that these are
    /// rejected once a later holder has taken over. Listings and watches have no token.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The store already has the token of another lock. A request can carry only one.
    /// </exception>
    public static KvStore WithLock(this IKvStore store, HeldLock held)
    {
        ArgumentNullException.ThrowIfNull(held);
        return Change(store, options => options.Fence is { } fence && fence.Lock != held.Token.Lock
            ? throw new InvalidOperationException(
                $"This view already sends the token of the lock '{fence.Lock}', and a request can carry only one. "
                + "Protect each key with one lock, and call WithLock on the store without a token.")
            : options with { Fence = held.Token });
    }

    private static KvStore Change(IKvStore store, Func<ViewOptions, ViewOptions> change)
    {
        var view = KvStore.Of(store);
        return new KvStore(view.Whole, change(view.Options));
    }
}
