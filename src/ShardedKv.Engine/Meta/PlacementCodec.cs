using ShardedKv.Core.Configurations;
using ShardedKv.Core.Formats;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>PlacementMessage of meta.proto.</summary>
internal static class PlacementCodec
{
    public static PlacementMessage Write(Placement placement)
    {
        var message = new PlacementMessage { Group = placement.Group.Value, Version = placement.Version };
        message.Replicas.AddRange(placement.Replicas.Select(replica => new ReplicaPlacementMessage
        {
            Replica = replica.Replica.Value,
            Node = replica.Node.Value,
            Incarnation = Ids.Write(replica.Incarnation.Value),
            Leaving = replica.IsLeaving,
        }));

        // Left out where they are the replicas, so that a first placement is what it always was.
        if (!placement.Founders.SequenceEqual(placement.Replicas.Select(replica => replica.Replica)))
        {
            message.Founders.AddRange(placement.Founders.Select(founder => founder.Value));
        }

        if (placement.Replicas.All(replica => replica.Replica < placement.Newest))
        {
            message.Newest = placement.Newest.Value;
        }

        return message;
    }

    public static Placement Read(PlacementMessage? message) => message is null
        ? throw new CoreFormatException("the placement is missing")
        : new Placement(
            new GroupId(message.Group),
            message.Version,
            [
                .. message.Replicas.Select(replica => new ReplicaPlacement(
                    new ReplicaId(replica.Replica),
                    new NodeName(replica.Node),
                    new IncarnationId(Ids.Read(replica.Incarnation)))
                {
                    IsLeaving = replica.Leaving,
                }),
            ])
        {
            Founders = [.. message.Founders.Select(founder => new ReplicaId(founder))],
            Newest = message.Newest == 0 ? default : new ReplicaId(message.Newest),
        };
}
