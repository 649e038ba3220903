using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>A request and its place among the unanswered requests of its sender. Only
/// <see cref="SenderOrder{TClient}"/> and <see cref="SenderQueues{TClient}"/> change it.</summary>
/// <param name="number">Rises with the order of arrival.</param>
/// <param name="arrivedAt">In the milliseconds of <see cref="MonotonicTime"/>, as are its other times.</param>
internal sealed class OrderedRequest<TClient>(
    SenderQueues<TClient> queues, TClient client, KvRequest request, long number, long arrivedAt, TimeSpan deadline)
{
    public SenderQueues<TClient> Queues => queues;

    public TClient Client => client;

    public KvRequest Request => request;

    public long Number => number;

    /// <summary>The bytes of the clients' memory that it holds.</summary>
    public long Charged { get; init; }

    public long Deadline { get; } = arrivedAt + (long)deadline.TotalMilliseconds;

    /// <summary>If this is set when its turn comes, it is the answer, and the request is not sent.</summary>
    public KvReply? Reply { get; set; }

    /// <summary>The unanswered write that it is sent behind; null if everything before it has been answered.</summary>
    public PendingRequest<TClient>? After { get; set; }

    /// <summary>Set once the router has it.</summary>
    public PendingRequest<TClient>? Pending { get; set; }

    /// <summary>The number of the newest request when its turn came; null while it waits.</summary>
    public long? StartedAt { get; set; }

    /// <summary>Its place among all requests of its sender; null once it has ended.</summary>
    public LinkedListNode<OrderedRequest<TClient>>? Place { get; set; }

    /// <summary>Its places in the queues of its keys and locks, or in the queue of ranges.</summary>
    public List<(Touch Subject, LinkedListNode<OrderedRequest<TClient>> Place)> Places { get; } = new(1);

    /// <summary>The number of those queues in which it is not the first.</summary>
    public int QueuesBehind { get; set; }

    /// <summary>Null unless it is a request on a range of keys.</summary>
    public KeyRange? Range { get; set; }

    /// <summary>Later requests that wait for it because a range of one contains a key of the other.</summary>
    public HashSet<OrderedRequest<TClient>>? Overlapping { get; set; }

    /// <summary>A write of one key under the region's session. Shards can keep such writes in order.</summary>
    public bool IsSessionWrite => request is KvWrite { Id: null, Type.IsOperation: true };

    public TimeSpan TimeLeft(MonotonicTime now) => TimeSpan.FromMilliseconds(Deadline - now.Milliseconds);

    public bool HasKeyIn(KeyRange range) =>
        Places.Exists(place => place.Subject is { Subject: Subject.Key, Key: var key } && range.Contains(key));
}
