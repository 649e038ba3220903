using Akka.Cluster.Sharding;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cluster;

/// <summary>
/// Maps an application's messages to entities, and entities to their keys in the store. It replaces
/// <see cref="IMessageExtractor"/>, so that entities are sharded in the same way as their data.
/// </summary>
/// <remarks>
/// The mapping must be the same on all nodes, or an entity could run twice. Change it only with all nodes stopped.
/// Members compare their mappings by calling <see cref="KeyOf"/> with sample IDs, and warn if they differ. A
/// <see cref="ShardingEnvelope"/> is unwrapped automatically.
/// </remarks>
public abstract class KvEntityMessages
{
    /// <summary>Creates a mapping from functions, as an alternative to writing a subclass.</summary>
    /// <param name="key">Returns the key that an entity uses most, given its id. See <see cref="KeyOf"/>.</param>
    /// <param name="entityId">
    /// Returns the id of a message's entity. If this is null, every message must be in a
    /// <see cref="ShardingEnvelope"/>.
    /// </param>
    /// <param name="entityMessage">
    /// Returns the message to deliver to the entity. If this is null, messages are delivered unchanged.
    /// </param>
    public static KvEntityMessages Create(Func<string, Key> key, Func<object, string?>? entityId = null, Func<object, object>? entityMessage = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new OfFunctions(key, entityId ?? (static _ => null), entityMessage ?? (static message => message));
    }

    /// <summary>Returns the id of the entity that a message is for.</summary>
    /// <returns>The id, or null if the message is not for an entity and should not be delivered.</returns>
    public abstract string? EntityId(object message);

    /// <summary>
    /// Returns the key that an entity reads and writes most. The entity runs on the node that leads this key's group.
    /// </summary>
    /// <exception cref="KeyBoundsException">
    /// The id does not give a valid key. The message is then logged and not delivered.
    /// </exception>
    public abstract Key KeyOf(string entityId);

    /// <summary>Returns the message to deliver to the entity. By default it is the message itself.</summary>
    public virtual object EntityMessage(object message) => message;

    private sealed class OfFunctions(Func<string, Key> key, Func<object, string?> entityId, Func<object, object> entityMessage) : KvEntityMessages
    {
        public override string? EntityId(object message) => entityId(message);

        public override Key KeyOf(string entityId) => key(entityId);

        public override object EntityMessage(object message) => entityMessage(message);
    }
}
