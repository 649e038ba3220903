using Akka.Actor;
using ShardedKv.Actors.Peers;

namespace ShardedKv.Actors.Regions;

/// <summary>Batches the requests that the region sends to the replicas on its own node, so that each replica gets one
/// message and makes one log entry of it. Only the region's actor uses it.</summary>
internal sealed class OutgoingRequests
{
    /// <summary>While the region has more to do, requests are held back for at most this many of its
    /// messages.</summary>
    private const int MessagesMax = 32;

    private Bundles<IActorRef, ReplicaRequest> _bundles;
    private SharedReads? _reads;
    private int _messages;

    public void Add(IActorRef replica, in ReplicaRequest request) => _bundles.Add(replica, request);

    /// <summary>Notes that a read is waiting in <paramref name="reads"/>, so that its confirmation round is sent with
    /// the batch.</summary>
    public void Add(SharedReads reads) => _reads = reads;

    /// <summary>Sends the batch if the region is idle or the batch has waited long enough. Call this after each of the
    /// region's messages.</summary>
    /// <param name="hasMore">Whether another message is waiting, so that there will be another call soon.</param>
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
