using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Holds a request and its position among the unanswered requests of its sender. Only
/// <see cref="SenderOrder{TClient}"/> and <see cref="SenderQueues{TClient}"/> change it.</summary>
/// <param name="number">Increases in the order of arrival.</param>
/// <param name="arrivedAt">The time of arrival in the milliseconds of <see cref="MonotonicTime"/>, which is also the
/// unit of <see cref="Deadline"/>.</param>
internal sealed class OrderedRequest<TClient>(
    SenderQueues<TClient> queues, TClient client, KvRequest request, long number, long arrivedAt, TimeSpan deadline)
{
    public SenderQueues<TClient> Queues => queues;

    public TClient Client => client;

    public KvRequest Request => request;

    public long Number => number;

    /// <summary>The bytes of the clients' memory budget that the request holds.</summary>
    public long ChargedBytes { get; init; }

    public long Deadline { get; } = arrivedAt + (long)deadline.TotalMilliseconds;

    /// <summary>If this is set when the request stops waiting, the request is not sent and gets this reply.</summary>
    public KvReply? Reply { get; set; }

    /// <summary>The unanswered write behind which this one is pipelined; null if all earlier requests for its key have
    /// been answered.</summary>
    public PendingRequest<TClient>? After { get; set; }

    /// <summary>The router's entry for the request; null until the router has accepted it.</summary>
    public PendingRequest<TClient>? Pending { get; set; }

    /// <summary>The <see cref="Number"/> of the newest request at the moment when this one was released for sending. It
    /// is not a time, and is null while the request waits.</summary>
    public long? NewestNumberAtStart { get; set; }

    /// <summary>The request's node in the list of all its sender's requests; null once it has ended.</summary>
    public LinkedListNode<OrderedRequest<TClient>>? SenderNode { get; set; }

    /// <summary>The request's nodes in the queues of its keys and locks, or in the queue of ranges.</summary>
    public List<(Touch Subject, LinkedListNode<OrderedRequest<TClient>> Place)> QueueNodes { get; } = new(1);

    /// <summary>The number of those queues in which an earlier request is ahead of this one.</summary>
    public int QueuesBehind { get; set; }

    /// <summary>The range of keys that the request covers; null if it is not a range request.</summary>
    public KeyRange? Range { get; set; }

    /// <summary>Later requests that wait for this one, because the range of one of the two contains a key of the
    /// other.</summary>
    public HashSet<OrderedRequest<TClient>>? Overlapping { get; set; }

    /// <summary>Whether this is a write of one key under the region's session. Shards can keep such writes in
    /// order.</summary>
    public bool IsSessionWrite => request is KvWrite { Id: null, Type.IsOperation: true };

    public TimeSpan TimeLeft(MonotonicTime now) => TimeSpan.FromMilliseconds(Deadline - now.Milliseconds);

    public bool HasKeyIn(KeyRange range) =>
        QueueNodes.Exists(place => place.Subject is { Subject: Subject.Key, Key: var key } && range.Contains(key));
}
