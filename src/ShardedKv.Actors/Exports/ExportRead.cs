using Akka.Actor;
using ShardedKv.Actors.Replicas;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Exports;

/// <summary>A shard as a whole, from the replica that leads its group.</summary>
internal sealed record ExportRead(ConfirmExport Export, ReplicaSpec Spec, GroupStore Store, IActorRef Asker) : StateQuestion(ReadMode.Linearizable)
{
    public override void Answer() =>
        Asker.Tell(new ExportAnswer.Ready(() => Store.OpenExport(Export.Shard, Export.Cluster, Spec.DiskSpace))
        {
            Summarize = () => Store.OpenExport(Export.Shard, Export.Cluster, Spec.DiskSpace, isSummary: true),
        });

    public override void Refuse(StateNotConfirmed refusal, MetaState? meta) => Asker.Tell(refusal switch
    {
        { LeaderHint: { } leader } when leader != Spec.Replica && Spec.ReplicaLocations.NodeOf(leader) is { } node =>
            new ExportAnswer.Elsewhere(ExportDirections.HttpAddressOf(node, meta)),
        { Kind: RefusalKind.Busy } => new ExportAnswer.Later("Too many reads are waiting at this node's replica."),
        _ => new ExportAnswer.Later("This node's replica has stopped, or it knows no leader for its group."),
    });
}
