using Akka.Actor;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Exports;

/// <summary>Takes a question for a shard to the replica here that can answer it, or says which node has one.</summary>
internal static class ExportDirections
{
    private static readonly TimeSpan OfferMax = TimeSpan.FromSeconds(20);

    public static void Answer(ExportQuery query, MetaState? meta, NodeName self, LocalReplicas<IActorRef> replicas, IActorRef asker)
    {
        if (meta is null || meta.Configurations.IsEmpty)
        {
            asker.Tell(new ExportAnswer.Later("This node has not received the cluster's configuration yet."));
        }
        else if (meta.LastConfiguration().Shards.FirstOrDefault(assigned => assigned.Shard == query.Shard) is not { } shard)
        {
            asker.Tell(new ExportAnswer.NoSuchShard());
        }
        else if (query.IsAsIs)
        {
            AnswerAsIs(new ConfirmExport(query.Shard, meta.Cluster, IsAsIs: true), replicas, asker);
        }
        else if (query.Cut is { } cut)
        {
            var group = new GroupId(cut.Group);
            var node = meta.Placements.GetValueOrDefault(group)?.Find(new ReplicaId(cut.Replica))?.Node;
            if (node == self && replicas.Find(group)?.Actor is { } keeper)
            {
                keeper.Tell(new CutExport(cut.Cut, query.Shard, meta.Cluster), asker);
            }
            else
            {
                asker.Tell(node is null || node == self ? new ExportAnswer.CutGone()
                    : new ExportAnswer.Elsewhere(HttpAddressOf(node, meta)));
            }
        }
        else if (replicas.Find(shard.Group)?.Actor is { } replica)
        {
            replica.Tell(new ConfirmExport(query.Shard, meta.Cluster), asker);
        }
        else
        {
            var other = meta.Placements.GetValueOrDefault(shard.Group)?.Replicas.Select(placed => placed.Node).FirstOrDefault(node => node != self);
            asker.Tell(new ExportAnswer.Elsewhere(HttpAddressOf(other, meta)));
        }
    }

    /// <returns>Null when the node is not known, or serves no HTTP.</returns>
    public static string? HttpAddressOf(NodeName? node, MetaState? meta) =>
        node is { Value: not null } named && meta?.Nodes.GetValueOrDefault(named)?.HttpAddress is { Length: > 0 } address ? address : null;

    /// <summary>The configuration is no guide, because the shard may have moved since this node last heard of one.
    /// </summary>
    private static void AnswerAsIs(ConfirmExport export, LocalReplicas<IActorRef> replicas, IActorRef asker)
    {
        var groups = replicas.All.Where(replica => replica.IsRunningOnOwnStore && replica.Group != MetaState.MetaGroup)
            .ToList();
        if (groups.Exists(replica => replica.Report is null))
        {
            asker.Tell(new ExportAnswer.Later("This node's replicas are still starting."));
            return;
        }

        var candidates = groups.Where(replica => replica.Report is { Status: var log, HandOffs: { } shards }
            && (shards.Serving.Contains(export.Shard) || log.Applied < log.LastLog.Index));
        NewestAsync([.. candidates.Select(replica => replica.Actor!.Ask<AsIsOffer>(export, OfferMax))]).PipeTo(asker);
    }

    private static async Task<ExportAnswer> NewestAsync(Task<AsIsOffer>[] offers)
    {
        try
        {
            return (await Task.WhenAll(offers).ConfigureAwait(false)).Where(offer => offer.Ready is not null)
                .MaxBy(offer => offer.Configuration)?.Ready ?? (ExportAnswer)new ExportAnswer.NotHere();
        }
        catch (Exception failure)
        {
            return new ExportAnswer.Later($"A replica on this node cannot be read now: {failure.Message}");
        }
    }
}
