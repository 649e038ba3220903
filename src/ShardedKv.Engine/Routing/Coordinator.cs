using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Decides the steps of a request that involves several shards or several rounds, and combines their
/// replies. The router sends and retries each step.</summary>
internal abstract class Coordinator
{
    /// <summary>One of those that <see cref="RouterOptions.ScansMax"/> counts.</summary>
    public virtual bool IsScan => true;

    /// <summary>The router's links. It sets them before it calls <see cref="Begin"/>.</summary>
    public LinkMap Links { get; set; } = FittedWaits.Unmeasured;

    /// <summary>The time from <see cref="Begin"/> to the deadline. The router sets it too.</summary>
    public TimeSpan TimeAllowed { get; set; }

    /// <summary>All parts, numbered by their places.</summary>
    /// <param name="hashing">Which part of a key decides its shard.</param>
    public abstract IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing);

    /// <summary>The final answer to a part; comes once for each request.</summary>
    /// <returns>What the part asks next; null: it is done.</returns>
    public abstract KvRequest? Take(int part, KvReply reply);

    /// <summary>How long the part that is asked next may take; null: until the deadline.</summary>
    public virtual TimeSpan? StepTimeout => null;

    /// <summary>After so many attempts a part is answered that its key is locked; null: it waits until the key is free.</summary>
    public virtual int? LockedAttemptsMax => null;

    /// <summary>Whether a part is told at once that its key is locked, if none of its attempts can be applied.
    /// </summary>
    public bool GivesWay { get; protected set; }

    /// <summary>Of the part that is asked next.</summary>
    /// <param name="whole">That of the whole.</param>
    public long DeadlineOf(long whole, MonotonicTime now) => StepTimeout is { } timeout ? Math.Min(whole, now.Milliseconds + (long)timeout.TotalMilliseconds) : whole;

    /// <summary>More that <see cref="Take"/> has to ask, each as a part of its own.</summary>
    public Queue<(int Part, KvRequest Request)> Asks { get; } = new();

    /// <summary>Background requests that no client waits for. The router starts them after each reply.</summary>
    public Queue<KvRequest> CleanUps { get; } = new();

    /// <summary>Names the first group that left a part without an answer, and its nodes. The router sets it before it
    /// calls <see cref="Take"/>. It is null while there is none.</summary>
    public string? SilentGroup { get; set; }

    /// <summary>Null while parts are missing.</summary>
    public abstract KvReply? Answer { get; }

    /// <summary>Hands a reply to a coordinator that works for this one, and takes over what that one asks next.</summary>
    /// <returns>As <see cref="Take"/>.</returns>
    protected KvRequest? Delegate(Coordinator inner, int part, KvReply reply)
    {
        inner.SilentGroup = SilentGroup;
        var next = inner.Take(part, reply);
        while (inner.Asks.TryDequeue(out var more))
        {
            Asks.Enqueue(more);
        }

        Leave(inner.CleanUps);
        inner.CleanUps.Clear();
        return next;
    }

    /// <summary>Adds to <see cref="CleanUps"/>.</summary>
    protected void Leave(params IEnumerable<KvRequest> requests)
    {
        foreach (var request in requests)
        {
            CleanUps.Enqueue(request);
        }
    }
}
