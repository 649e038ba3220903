using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>Holds the long polls of watches at a replica until their shards have new changes.</summary>
internal sealed class HeldWatches<TOrigin>
    where TOrigin : notnull
{
    /// <summary>
    /// A replica usually holds one poll for each node and shard. At this limit the oldest poll is dropped, and its
    /// sender retries it.
    /// </summary>
    private const int HeldMax = 65_536;

    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    private readonly Dictionary<TOrigin, (PollChanges Watch, MonotonicTime At)> held = [];

    public void Hold(TOrigin origin, PollChanges watch, MonotonicTime now)
    {
        if (held.Count >= HeldMax)
        {
            held.Remove(held.MinBy(question => question.Value.At.Milliseconds).Key);
        }

        held[origin] = (watch, now);
    }

    /// <summary>
    /// Moves the polls that now have an answer to <paramref name="ready"/>, and drops those that were abandoned.
    /// <see cref="HeldReads{TOrigin}"/> calls it after each entry and each hold.
    /// </summary>
    public void CollectReady(ShardGroupMachine machine, MonotonicTime now, ICollection<KeyRead<TOrigin>> ready)
    {
        foreach (var (origin, (watch, at)) in held)
        {
            if (machine.HasNews(watch))
            {
                held.Remove(origin);
                ready.Add(new KeyRead<TOrigin>(origin, watch));
            }
            else if (now.Milliseconds - at.Milliseconds > Retention.TotalMilliseconds)
            {
                held.Remove(origin);
            }
        }
    }
}
