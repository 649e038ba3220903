using System.Collections.Immutable;
using Akka.Actor;
using Google.Protobuf.Collections;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using Batch = ShardedKv.Actors.Peers.Wire.Batch;
using RaftItem = ShardedKv.Actors.Peers.Wire.RaftItem;
using ReplyItem = ShardedKv.Actors.Peers.Wire.ReplyItem;
using RequestItem = ShardedKv.Actors.Peers.Wire.RequestItem;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Dispatches the items of a received batch to the local replicas, the region and the node actor, as far as the peer is
/// trusted. Any thread may call it.
/// </summary>
/// <param name="link">The link's actor, which gets the replies to the peer's requests.</param>
internal sealed class Delivery(PeerLinkOptions options, IActorRef link, IActorRef node)
{
    private volatile HostedReplicas _hosted = new(ImmutableSortedDictionary<GroupId, HostedReplicaRef>.Empty);
    private volatile PeerTrust _trust;

    /// <summary>The replicas on this node.</summary>
    public HostedReplicas Hosted
    {
        set => _hosted = value;
    }

    /// <summary>Which of the peer's messages are accepted.</summary>
    public PeerTrust Trust
    {
        set => _trust = value;
    }

    /// <remarks>
    /// The batch's lists are iterated by index, because their enumerators allocate even for empty lists.
    /// </remarks>
    public void Dispatch(Batch batch)
    {
        var (hosted, trust) = (_hosted, _trust);
        if (trust == PeerTrust.None)
        {
            return;
        }

        for (var i = 0; i < batch.Node.Count; i++)
        {
            var message = new PeerMessage(options.Peer, (PeerMessageKind)batch.Node[i].Kind, batch.Node[i].Body.Memory);
            var isOfLease = message.Kind is PeerMessageKind.Renewal or PeerMessageKind.RenewalAnswer;
            (isOfLease ? options.Failover : node)?.Tell(message);
        }

        for (var i = 0; i < batch.Links.Count; i++)
        {
            if (batch.Links[i].Path.Count == 0)
            {
                link.Tell(new LinkItemArrived(batch.Links[i]));
            }
            else if (trust == PeerTrust.All)
            {
                LinkItems.ForwardOrDeliver(options, batch.Links[i], node);
            }
        }

        if (trust != PeerTrust.All)
        {
            if (batch.Requests.Count > 0)
            {
                link.Tell(new Replies([.. batch.Requests.Select(r => Refusal(new Correlation((long)r.Correlation)))]));
            }

            return;
        }

        for (var i = 0; i < batch.TermChecks.Count; i++)
        {
            options.Reads?.Receive(TermChecks.Read(batch.TermChecks[i]), link);
        }

        Dispatch(batch.Raft, hosted);
        if (batch.Snapshots.Count + batch.HandOffs.Count > 0)
        {
            DispatchBulk(batch, hosted);
        }

        Dispatch(batch.Requests, hosted);
        Dispatch(batch.Replies);
    }

    private static void Dispatch(RepeatedField<RaftItem> items, HostedReplicas hosted)
    {
        var groups = default(Bundles<uint, RaftItem>);
        for (var i = 0; i < items.Count; i++)
        {
            groups.Add(items[i].Group, items[i]);
        }

        groups.ForEach(hosted, static (hosted, group, items) =>
        {
            if (!hosted.Groups.TryGetValue(new GroupId((int)group), out var replica))
            {
                return;
            }

            var messages = new List<Message>(items.Count);
            foreach (var item in items)
            {
                if (MessageCodec.Read(item.Message.Memory) is var message && message.To == replica.Replica)
                {
                    messages.Add(message);
                }
            }

            if (messages.Count > 0)
            {
                replica.Actor.Tell(new RaftMessages(messages) { Traced = TracedEntry.Of(items) });
            }
        });
    }

    private void DispatchBulk(Batch batch, HostedReplicas hosted)
    {
        foreach (var item in batch.Snapshots)
        {
            if (SnapshotItemCodec.Read(item) is { } snapshot
                && hosted.Groups.TryGetValue(snapshot.Group, out var replica) && snapshot.To == replica.Replica)
            {
                replica.Actor.Tell(new SnapshotArrived(link, snapshot));
            }
        }

        foreach (var item in batch.HandOffs)
        {
            if (hosted.Groups.TryGetValue(new GroupId((int)item.To), out var replica))
            {
                replica.Actor.Tell(new HandOffEnvelope(
                    new GroupId((int)item.From), new GroupId((int)item.To), IsBulk: false, item.Message.Memory),
                    link);
            }
        }
    }

    private void Dispatch(RepeatedField<RequestItem> items, HostedReplicas hosted)
    {
        var groups = default(Bundles<uint, ReplicaRequest>);
        var hasSharedReads = false;
        for (var i = 0; i < items.Count; i++)
        {
            var (item, group) = (items[i], new GroupId((int)items[i].Group));
            var request = new ReplicaRequest(new Correlation((long)item.Correlation), item.Read, item.Body.Memory)
            {
                Parent = item.Parent.Length > 0 ? item.Parent : null,
                SenderTerm = item.SenderTerm > 0 ? new(group, new(item.SenderReplica), new(item.SenderTerm)) : null,
            };
            if (item.Read && hosted.Groups.TryGetValue(group, out var replica)
                && options.Reads?.TryTake(group, request, link, replica.Actor) == true)
            {
                hasSharedReads = true;
            }
            else
            {
                groups.Add(item.Group, request);
            }
        }

        if (hasSharedReads)
        {
            options.Reads!.Flush();
        }

        groups.ForEach((hosted, link), static (with, group, requests) =>
        {
            if (with.hosted.Groups.TryGetValue(new GroupId((int)group), out var replica) && !replica.IsStarting)
            {
                replica.Actor.Tell(new Requests(with.link, requests));
            }
            else
            {
                with.link.Tell(new Replies(requests.ConvertAll(request => Refusal(request.Correlation))));
            }
        });
    }

    private void Dispatch(RepeatedField<ReplyItem> items)
    {
        if (items.Count == 0)
        {
            return;
        }

        var replies = new RequestReply[items.Count];
        for (var i = 0; i < replies.Length; i++)
        {
            var reply = options.Replies.Admit(ReplyCodec.Decode(items[i].Body.Memory));
            replies[i] = new RequestReply(new Correlation((long)items[i].Correlation), reply);
        }

        options.Region.Tell(new Replies(replies));
    }

    private static RequestReply Refusal(Correlation request) =>
        new(request, new NotLeader(null) { NothingDone = true });
}
