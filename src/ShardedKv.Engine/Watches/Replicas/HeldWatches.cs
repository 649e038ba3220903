using ShardedKv.Core.Groups;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>Questions after changes of shards that have none to tell yet.</summary>
internal sealed class HeldWatches<TOrigin>
    where TOrigin : notnull
{
    /// <summary>One for each node and shard is usual. Beyond it the oldest goes, and is asked again.</summary>
    private const int HeldMax = 65_536;

    private static readonly TimeSpan Forgotten = TimeSpan.FromSeconds(30);

    private readonly Dictionary<TOrigin, (PollChanges Watch, MonotonicTime At)> held = [];

    public void Hold(TOrigin origin, PollChanges watch, MonotonicTime now)
    {
        if (held.Count >= HeldMax)
        {
            held.Remove(held.MinBy(question => question.Value.At.Milliseconds).Key);
        }

        held[origin] = (watch, now);
    }

    /// <summary>As in <see cref="HeldReads{TOrigin}"/>.</summary>
    public void Take(ShardGroupMachine machine, MonotonicTime now, ICollection<KeyRead<TOrigin>> ready)
    {
        foreach (var (origin, (watch, at)) in held)
        {
            if (machine.HasNews(watch))
            {
                held.Remove(origin);
                ready.Add(new KeyRead<TOrigin>(origin, watch));
            }
            else if (now.Milliseconds - at.Milliseconds > Forgotten.TotalMilliseconds)
            {
                held.Remove(origin);
            }
        }
    }
}
