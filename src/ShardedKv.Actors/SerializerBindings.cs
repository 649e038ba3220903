using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Serialization;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors;

/// <summary>Gives an actor system the serializer that reference.conf binds, where its settings came without that: they are read once, as the system is made.</summary>
internal static class SerializerBindings
{
    // As in reference.conf.
    private static readonly Type[] _types =
    [
        typeof(PeerWire), typeof(ReplicaEvent), typeof(KvRequest), typeof(KvReply), typeof(RegionRequest),
        typeof(TaggedRequest), typeof(TaggedReply),
    ];

    /// <summary>For an actor system that is yet to be made. Other nodes can send to it before its own node starts.
    /// </summary>
    public static Config Settings => $"akka.actor {{ {ShardedKvExtension.DefaultConfig().GetConfig("akka.actor").Root} }}";

    public static bool MayBeBound(Type type) =>
        _types.Any(bound => type.IsAssignableTo(bound) || type.IsAssignableFrom(bound));

    public static void Complete(ExtendedActorSystem system)
    {
        var serialization = system.Serialization;
        if (serialization.FindSerializerForType(typeof(PeerWire)) is not ShardedKvSerializer)
        {
            var serializer = new ShardedKvSerializer(system);
            serialization.AddSerializer("sharded-kv", serializer);
            foreach (var type in _types)
            {
                serialization.AddSerializationMap(type, serializer);
            }
        }

        LocalMessages.Exempt(
            system, typeof(PeerWire).Assembly, typeof(ReplicaEvent).Assembly, typeof(KvRequest).Assembly,
            typeof(Raft.Entry).Assembly, typeof(Storage.Directories.DataDirectory).Assembly);
    }
}
