using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Locks;

/// <summary>Holds the requests that wait for locks, and wakes only the waiter that a log entry names.</summary>
/// <remarks>A question comes from a reader who saw the store some entries ago. So what has passed lately is kept, and answers it at once.</remarks>
internal sealed class HeldLockWaits<TOrigin>
    where TOrigin : notnull
{
    /// <summary>Longer than a question can be on its way, and than who waits leaves it with one replica.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(Key Lock, LockHolder Holder), (KeyRead<TOrigin> Read, MonotonicTime At)> held = [];
    private readonly Dictionary<(Key Lock, LockHolder Holder), MonotonicTime> passed = [];
    private ConfigNumber configuration;
    private MonotonicTime cleared;

    public void Hold(TOrigin origin, AwaitLock turn, MonotonicTime now) =>
        held[(turn.Key, turn.Holder)] = (new KeyRead<TOrigin>(origin, turn), now);

    /// <summary>As in <see cref="HeldReads{TOrigin}"/>.</summary>
    public void Take(ShardGroupMachine machine, MonotonicTime now, ICollection<KeyRead<TOrigin>> ready)
    {
        foreach (var turn in machine.TakePassedLocks())
        {
            passed[turn] = now;
        }

        if (held.Count + passed.Count == 0)
        {
            // As after most entries.
            configuration = machine.ConfigurationAt;
            return;
        }

        if (held.Count > 0 && machine.ConfigurationAt != configuration)
        {
            // Their shards may be elsewhere.
            foreach (var (read, _) in held.Values)
            {
                ready.Add(read);
            }

            held.Clear();
        }

        configuration = machine.ConfigurationAt;
        foreach (var turn in held.Count < passed.Count ? held.Keys.Where(passed.ContainsKey).ToList() : passed.Keys.Where(held.ContainsKey).ToList())
        {
            held.Remove(turn, out var waits);
            passed.Remove(turn);
            ready.Add(waits.Read);
        }

        if (now.Milliseconds - cleared.Milliseconds > Kept.TotalMilliseconds)
        {
            cleared = now;
            Forget(passed, at => at, now);
            Forget(held, waits => waits.At, now);
        }
    }

    private static void Forget<T>(Dictionary<(Key Lock, LockHolder Holder), T> known, Func<T, MonotonicTime> at, MonotonicTime now)
    {
        foreach (var (turn, _) in known.Where(one => now.Milliseconds - at(one.Value).Milliseconds > Kept.TotalMilliseconds).ToList())
        {
            known.Remove(turn);
        }
    }
}
