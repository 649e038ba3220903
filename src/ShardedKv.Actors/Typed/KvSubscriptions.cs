using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Typed;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>Sends the changes of keys to an actor.</summary>
public static class KvSubscriptions
{
    /// <summary>
    /// Tells an actor each change of the keys that begin with a prefix, until the actor stops. It first gets
    /// <see cref="KvSubscribed"/>, and then a <see cref="KvChange"/> for each change.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The subscription waits through outages. It pauses while the actor's mailbox has 1,000 messages, or about 16 MiB
    /// of changes. If it cannot go on, the last message is <see cref="KvSubscriptionFailed"/>.
    /// </para>
    /// <para>
    /// A restart does not end it. An actor that subscribes in its constructor or in <c>PreStart</c> should therefore
    /// dispose the result in <c>PostStop</c>, or it gets each change twice after a restart.
    /// </para>
    /// </remarks>
    /// <param name="prefix">An empty prefix subscribes to all keys.</param>
    /// <param name="subscriber">An actor of this process.</param>
    /// <returns>Dispose it to end the subscription earlier.</returns>
    /// <exception cref="ArgumentException">The subscriber is not an actor of this process.</exception>
    public static IDisposable Subscribe(this IKvStore store, string prefix, IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);

        // A wrong prefix is reported here, and not in a message.
        _ = TextKeys.RangeOf(prefix);
        return LocalActors.HasMailbox(subscriber)
            ? new Subscription(KvStore.Of(store), prefix, subscriber)
            : throw new ArgumentException(
                $"{subscriber} is not an actor of this process. Subscribe in the process where the actor runs.",
                nameof(subscriber));
    }
}

/// <summary>The subscription has started. Read the current values now; every later change will be reported.</summary>
/// <param name="Prefix">The prefix that was subscribed to.</param>
public sealed record KvSubscribed(string Prefix) : INoSerializationVerificationNeeded;

/// <summary>The subscription has ended, and changes may be missing. Subscribe again, and then read the keys.</summary>
/// <param name="Prefix">The prefix that was subscribed to.</param>
/// <param name="Cause">Usually a <see cref="KvCompactedException"/>: the actor has fallen too far behind.</param>
public sealed record KvSubscriptionFailed(string Prefix, Exception Cause) : INoSerializationVerificationNeeded;
