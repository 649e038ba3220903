using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Decides the steps of a request that involves several shards or several rounds, and combines their
/// replies. The router sends and retries each step.</summary>
/// <remarks><see cref="CoordinatorRunner{TClient}"/> makes all calls, on the router's thread. It calls
/// <see cref="Begin"/> once, and then <see cref="HandleReply"/> for each reply. After a reply it sends the request that
/// <see cref="HandleReply"/> returned. If there is none, it ends the whole request if <see cref="Answer"/> is set, and
/// otherwise sends the <see cref="PendingParts"/>. Parts that are still unanswered when the whole request ends are
/// dropped.</remarks>
internal abstract class Coordinator
{
    /// <summary>Whether the request counts against <see cref="RouterOptions.ScansMax"/>.</summary>
    public virtual bool IsScan => true;

    /// <summary>The group among whose scans it counts; null if it asks several. The router sets this.</summary>
    public GroupId? ScannedGroup { get; set; }

    /// <summary>The measured links between the nodes. The router sets this before it calls
    /// <see cref="Begin"/>.</summary>
    public LinkMap Links { get; set; } = AdaptiveTimeouts.Unmeasured;

    /// <summary>The time from <see cref="Begin"/> to the deadline. The router sets this before it calls
    /// <see cref="Begin"/>.</summary>
    public TimeSpan TimeAllowed { get; set; }

    /// <summary>The cluster's feature level. The router sets this before it calls <see cref="Begin"/>.</summary>
    public int Level { get; set; }

    /// <summary>Returns the first request of each part. A request's index in the list is the number of its
    /// part.</summary>
    /// <param name="hashing">Which part of a key decides its shard.</param>
    public abstract IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing);

    /// <summary>Handles the final reply to a part's request. It is called once for each request.</summary>
    /// <returns>The part's next request, or null if the part is finished.</returns>
    public abstract KvRequest? HandleReply(int part, KvReply reply);

    /// <summary>The timeout of the next request that is sent. If it is null, the request may take until the
    /// deadline.</summary>
    public virtual TimeSpan? StepTimeout => null;

    /// <summary>After this many attempts on a locked key, a part gets the <c>KeyLocked</c> reply. If it is null, the
    /// part is retried until the key is free.</summary>
    public virtual int? LockedAttemptsMax => null;

    /// <summary>Whether a part gets a <c>KeyLocked</c> reply at once instead of being retried, provided that none of
    /// its earlier attempts can still be applied.</summary>
    public bool FailsFastOnLock { get; protected set; }

    /// <summary>Returns the deadline of the next request that is sent, in monotonic milliseconds.</summary>
    /// <param name="whole">The deadline of the whole request.</param>
    public long DeadlineOf(long whole, MonotonicTime now) => StepTimeout is { } timeout
        ? Math.Min(whole, now.Milliseconds + (long)timeout.TotalMilliseconds)
        : whole;

    /// <summary>Further requests that <see cref="HandleReply"/> wants sent, each with the number of its part.</summary>
    public Queue<(int Part, KvRequest Request)> PendingParts { get; } = new();

    /// <summary>Background requests that no client waits for. The router starts them after each reply.</summary>
    public Queue<KvRequest> CleanUps { get; } = new();

    /// <summary>Work that goes on in the background once the request is answered, or null.</summary>
    public Coordinator? Sequel { get; protected set; }

    /// <summary>Names the first group that left a part unanswered, and its nodes; null while there is no such group.
    /// The router sets it before it calls <see cref="HandleReply"/>.</summary>
    public string? SilentGroup { get; set; }

    /// <summary>The reply to the whole request; null while parts are still outstanding.</summary>
    public abstract KvReply? Answer { get; }

    /// <summary>Passes a reply to a nested coordinator, and takes over its further requests and clean-ups.</summary>
    /// <returns>The result of the nested coordinator's <see cref="HandleReply"/>.</returns>
    protected KvRequest? Delegate(Coordinator inner, int part, KvReply reply)
    {
        inner.SilentGroup = SilentGroup;
        var next = inner.HandleReply(part, reply);
        while (inner.PendingParts.TryDequeue(out var more))
        {
            PendingParts.Enqueue(more);
        }

        QueueCleanUps(inner.CleanUps);
        inner.CleanUps.Clear();
        return next;
    }

    /// <summary>Queues requests in <see cref="CleanUps"/>.</summary>
    protected void QueueCleanUps(params IEnumerable<KvRequest> requests)
    {
        foreach (var request in requests)
        {
            CleanUps.Enqueue(request);
        }
    }
}
