using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Core.Routing;

/// <summary>A request to several shards: what is asked of each, and the answer that it makes together. The router brings every part to its group by itself.</summary>
internal abstract class Gathering
{
    /// <param name="newId">Gives identifiers that nothing else anywhere has.</param>
    /// <param name="level">The cluster's feature level.</param>
    /// <returns>Null: one shard answers the request.</returns>
    public static Gathering? Of(KvRequest request, Func<SessionId> newId, int level) => request switch
    {
        Transaction transaction => TransactionGathering.For(transaction, newId, level),
        UnfinishedTransaction left => new TransactionFinish(left, level),
        Scan { Shard: null } scan => new ScanGathering(scan),
        Watch { Shard: null, From: null } watch => new WatchBeginning(watch),
        GetMany { ShardBytesMax: 0, IsOfOneMoment: true } get when level >= FeatureLevels.Transactions => new MomentGathering(get, newId, level),
        GetMany { ShardBytesMax: 0 } get => new GetGathering(get),
        PutMany put => new PutGathering(put),
        Get { Holding: not null } get => new HoldingGathering(get),
        AcquireLock { Waits: true, IsStep: false } acquire => new LockGathering(acquire),
        KvWrite write when ObjectRules.UploadEndedBy(write) is { } head => new UploadCommit(write, head, level),
        _ => null,
    };

    /// <summary>One of those that <see cref="RouterOptions.ScansMax"/> counts.</summary>
    public virtual bool IsScan => true;

    /// <summary>All parts, numbered by their places.</summary>
    /// <param name="hashing">Which part of a key decides its shard.</param>
    public abstract IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing);

    /// <summary>The final answer to a part; comes once for each request.</summary>
    /// <returns>What the part asks next; null: it is done.</returns>
    public abstract KvRequest? Take(int part, KvReply reply);

    /// <summary>How long the part that is asked next may take; null: until the deadline.</summary>
    public virtual TimeSpan? Patience => null;

    /// <summary>After so many attempts a part is answered that its key is locked; null: it waits until the key is free.</summary>
    public virtual int? LockedAttemptsMax => null;

    /// <summary>Of the part that is asked next.</summary>
    /// <param name="whole">That of the whole.</param>
    public long DeadlineOf(long whole, MonotonicTime now) => Patience is { } patience ? Math.Min(whole, now.Milliseconds + (long)patience.TotalMilliseconds) : whole;

    /// <summary>More that <see cref="Take"/> has to ask, each as a part of its own.</summary>
    public Queue<(int Part, KvRequest Request)> Asks { get; } = new();

    /// <summary>What has yet to be done, by whose outcome nobody is kept waiting. The router takes it after each answer to a part.</summary>
    public Queue<KvRequest> Afterwards { get; } = new();

    /// <summary>Null while parts are missing.</summary>
    public abstract KvReply? Answer { get; }

    /// <summary>Hands a reply to a gathering that works for this one, and takes over what that one asks next.</summary>
    /// <returns>As <see cref="Take"/>.</returns>
    protected KvRequest? Delegate(Gathering inner, int part, KvReply reply)
    {
        var next = inner.Take(part, reply);
        while (inner.Asks.TryDequeue(out var more))
        {
            Asks.Enqueue(more);
        }

        Leave(inner.Afterwards);
        inner.Afterwards.Clear();
        return next;
    }

    /// <summary>Adds to <see cref="Afterwards"/>.</summary>
    protected void Leave(params IEnumerable<KvRequest> requests)
    {
        foreach (var request in requests)
        {
            Afterwards.Enqueue(request);
        }
    }
}
