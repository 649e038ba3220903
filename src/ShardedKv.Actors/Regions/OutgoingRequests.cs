using Akka.Actor;
using ShardedKv.Actors.Peers;

namespace ShardedKv.Actors.Regions;

/// <summary>Gathers what the region sends to the replicas on its own node, so that each of them gets one message and
/// makes one log entry of it. For the region's actor alone.</summary>
internal sealed class OutgoingRequests
{
    /// <summary>While the region has more to do, requests wait for at most so many of its messages.</summary>
    private const int MessagesMax = 32;

    private Bundles<IActorRef, ReplicaRequest> _bundles;
    private SharedReads? _reads;
    private int _messages;

    public void Add(IActorRef replica, in ReplicaRequest request) => _bundles.Add(replica, request);

    /// <summary>A read waits there for a round, which leaves with the requests.</summary>
    public void Add(SharedReads reads) => _reads = reads;

    /// <summary>To be called after each of the region's messages.</summary>
    /// <param name="hasMore">Another message is waiting, so there will be another call soon.</param>
    public void SendWhenDue(IActorRef region, bool hasMore)
    {
        if (!hasMore || ++_messages >= MessagesMax)
        {
            var due = _bundles;
            _reads?.Flush();
            (_bundles, _reads, _messages) = (default, null, 0);
            due.ForEach(region, static (region, replica, requests) => replica.Tell(new Requests(region, requests)));
        }
    }
}
