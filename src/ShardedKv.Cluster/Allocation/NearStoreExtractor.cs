using Akka.Cluster.Sharding;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Stores;
using ShardedKv.Core.Keys;

namespace ShardedKv.Cluster.Allocation;

/// <summary>Gives entities the shards that their keys have in the store.</summary>
/// <param name="placement">Any that is known: which shard a key is in never changes in the life of a cluster.</param>
internal sealed class NearStoreExtractor(KvEntityMessages messages, KvPlacement placement) : IMessageExtractor
{
    /// <summary>Is told of the first entities, by which members compare their key functions.</summary>
    public EntityMapping? Mapping { get; set; }

    public string ShardOf(string entityId) =>
        NearStoreAllocation.NameOf(placement.Find(messages.KeyOf(entityId))!.Shard);

    public string? EntityId(object message) => messages.EntityId(message);

    public object EntityMessage(object message) => messages.EntityMessage(message);

    /// <returns>Empty: no entity can have this id, and sharding drops the message. An exception would restart the region, and stop all entities here.</returns>
    public string ShardId(string entityId, object? messageHint = null)
    {
        try
        {
            Mapping?.Note(entityId);
            return ShardOf(entityId);
        }
        catch (KeyBoundsException)
        {
            return "";
        }
    }

    [Obsolete("Sharding asks by the entity's id.")]
    public string ShardId(object message) => EntityId(message) is { } entity ? ShardId(entity, message) : "";
}
