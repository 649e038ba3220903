using ShardedKv.Core.Configurations;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Converts placements to and from <c>PlacementMessage</c> of meta.proto.</summary>
internal static class PlacementCodec
{
    public static PlacementMessage Write(Placement placement)
    {
        var message = new PlacementMessage { Group = placement.Group.Value, Version = placement.Version };
        message.Replicas.AddRange(placement.Replicas.Select(WriteReplica));
        message.ReadOnly.AddRange(placement.ReadOnly.Select(WriteReplica));

        // The founders are omitted if they equal the replicas, so a first placement is encoded as older versions do.
        if (!placement.Founders.SequenceEqual(placement.Replicas.Select(replica => replica.Replica)))
        {
            message.Founders.AddRange(placement.Founders.Select(founder => founder.Value));
        }

        if (placement.Hosted.All(replica => replica.Replica < placement.Newest))
        {
            message.Newest = placement.Newest.Value;
        }

        return message;
    }

    public static Placement Read(PlacementMessage? message) => message is null
        ? throw new CoreFormatException("the placement is missing")
        : new Placement(new GroupId(message.Group), message.Version, [.. message.Replicas.Select(ReadReplica)])
        {
            ReadOnly = [.. message.ReadOnly.Select(ReadReplica)],
            Founders = [.. message.Founders.Select(founder => new ReplicaId(founder))],
            Newest = message.Newest == 0 ? default : new ReplicaId(message.Newest),
        };

    private static ReplicaPlacementMessage WriteReplica(ReplicaPlacement replica) => new()
    {
        Replica = replica.Replica.Value,
        Node = replica.Node.Value,
        Incarnation = Ids.Write(replica.Incarnation.Value),
        Leaving = replica.IsLeaving,
        Standby = replica.IsStandby,
    };

    private static ReplicaPlacement ReadReplica(ReplicaPlacementMessage message) => new(
        new ReplicaId(message.Replica), new NodeName(message.Node), new DirectoryId(Ids.Read(message.Incarnation)))
    {
        IsLeaving = message.Leaving,
        IsStandby = message.Standby,
    };
}
