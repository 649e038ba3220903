using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.HandOff;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Raft;
using Batch = ShardedKv.Actors.Peers.Wire.Batch;

namespace ShardedKv.Actors.Peers;

/// <summary>Hands on what a peer sent: to the replicas here, the region and the node actor. From any thread.</summary>
/// <param name="link">Takes the answers to requests.</param>
internal sealed class Delivery(PeerLinkOptions options, IActorRef link, IActorRef node)
{
    private volatile HostedReplicas _hosted = new(ImmutableSortedDictionary<GroupId, HostedReplicaRef>.Empty);
    private volatile PeerTrust _trust;

    /// <summary>The replicas here.</summary>
    public HostedReplicas Hosted
    {
        set => _hosted = value;
    }

    /// <summary>How much is taken from the peer.</summary>
    public PeerTrust Trust
    {
        set => _trust = value;
    }

    public void HandOn(Batch batch)
    {
        var (hostedReplicas, trust) = (_hosted.Groups, _trust);
        if (trust == PeerTrust.None)
        {
            return;
        }

        foreach (var item in batch.Node)
        {
            node.Tell(new PeerMessage(options.Peer, (PeerMessageKind)item.Kind, item.Body.Memory));
        }

        if (trust != PeerTrust.All)
        {
            if (batch.Requests.Count > 0)
            {
                link.Tell(new Replies([.. batch.Requests.Select(r => Refusal(new Correlation((long)r.Correlation)))]));
            }

            return;
        }

        foreach (var group in batch.Raft.GroupBy(r => r.Group))
        {
            if (hostedReplicas.TryGetValue(new GroupId((int)group.Key), out var hosted))
            {
                var messages = group.Select(r => MessageCodec.Read(r.Message.Memory)).Where(m => m.To == hosted.Replica).ToList();
                if (messages.Count > 0)
                {
                    hosted.Actor.Tell(new RaftMessages(messages) { Traced = TracedEntry.Of(group) });
                }
            }
        }

        foreach (var item in batch.Snapshots)
        {
            if (SnapshotItemCodec.Read(item) is { } snapshot && hostedReplicas.TryGetValue(snapshot.Group, out var hosted) && snapshot.To == hosted.Replica)
            {
                hosted.Actor.Tell(new SnapshotArrived(link, snapshot));
            }
        }

        foreach (var item in batch.HandOffs)
        {
            if (hostedReplicas.TryGetValue(new GroupId((int)item.To), out var hosted))
            {
                hosted.Actor.Tell(new HandOffEnvelope(new GroupId((int)item.From), new GroupId((int)item.To), IsBulk: false, item.Message.Memory), link);
            }
        }

        foreach (var group in batch.Requests.GroupBy(r => r.Group))
        {
            var requests = group.Select(r => new ReplicaRequest(new Correlation((long)r.Correlation), r.Read, r.Body.Memory) { Parent = r.Parent.Length > 0 ? r.Parent : null }).ToList();
            if (hostedReplicas.TryGetValue(new GroupId((int)group.Key), out var hosted) && !hosted.IsStarting)
            {
                hosted.Actor.Tell(new Requests(link, requests));
            }
            else
            {
                link.Tell(new Replies(requests.ConvertAll(r => Refusal(r.Correlation))));
            }
        }

        if (batch.Replies.Count > 0)
        {
            options.Region.Tell(new Replies(batch.Replies
                .Select(r => new RequestReply(new Correlation((long)r.Correlation), ReplyCodec.Decode(r.Body.Memory))).ToList()));
        }
    }

    private static RequestReply Refusal(Correlation request) => new(request, new NotLeader(null) { NothingDone = true });
}
