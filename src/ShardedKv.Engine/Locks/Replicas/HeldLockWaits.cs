using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Locks;

/// <summary>Holds the requests that wait for locks, and wakes only the waiter that a log entry names.</summary>
/// <remarks>
/// A request is held after a reader has found the lock taken, in a snapshot that may be some entries old. Recent grants
/// are therefore remembered, so that a request that is held after its grant is woken at once.
/// </remarks>
internal sealed class HeldLockWaits<TOrigin>
    where TOrigin : notnull
{
    /// <summary>
    /// How long grants and held requests are kept. It is longer than a request can be in flight, and longer than a
    /// waiter leaves its request with one replica.
    /// </summary>
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(Key Lock, LockHolder Holder), (KeyRead<TOrigin> Read, MonotonicTime At)> held = [];
    private readonly Dictionary<(Key Lock, LockHolder Holder), MonotonicTime> passed = [];
    private ConfigNumber configuration;
    private MonotonicTime cleared;

    public void Hold(TOrigin origin, AwaitLock turn, MonotonicTime now) =>
        held[(turn.Key, turn.Holder)] = (new KeyRead<TOrigin>(origin, turn), now);

    /// <summary>
    /// Moves the requests that should be read again to <paramref name="ready"/>. <see cref="HeldReads{TOrigin}"/> calls
    /// it after each entry and each hold.
    /// </summary>
    public void CollectReady(ShardGroupMachine machine, MonotonicTime now, ICollection<KeyRead<TOrigin>> ready)
    {
        foreach (var turn in machine.TakeGrantedLocks())
        {
            passed[turn] = now;
        }

        if (held.Count + passed.Count == 0)
        {
            // This is the usual case: no request is held, and no lock was passed on recently.
            configuration = machine.ConfigurationAt;
            return;
        }

        if (held.Count > 0 && machine.ConfigurationAt != configuration)
        {
            // The configuration has changed, so the locks' shards may have moved. All requests are read again.
            foreach (var (read, _) in held.Values)
            {
                ready.Add(read);
            }

            held.Clear();
        }

        configuration = machine.ConfigurationAt;
        foreach (var turn in held.Count < passed.Count
            ? held.Keys.Where(passed.ContainsKey).ToList()
            : passed.Keys.Where(held.ContainsKey).ToList())
        {
            held.Remove(turn, out var waits);
            passed.Remove(turn);
            ready.Add(waits.Read);
        }

        if (now.Milliseconds - cleared.Milliseconds > Retention.TotalMilliseconds)
        {
            cleared = now;
            Forget(passed, at => at, now);
            Forget(held, waits => waits.At, now);
        }
    }

    private static void Forget<T>(
        Dictionary<(Key Lock, LockHolder Holder), T> known, Func<T, MonotonicTime> at, MonotonicTime now)
    {
        foreach (var (turn, _) in known.Where(
            one => now.Milliseconds - at(one.Value).Milliseconds > Retention.TotalMilliseconds).ToList())
        {
            known.Remove(turn);
        }
    }
}
