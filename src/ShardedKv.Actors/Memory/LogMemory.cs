using ShardedKv.Raft;

namespace ShardedKv.Actors.Memory;

/// <summary>The memory that the logs of all replicas of a node share. Safe for any thread.</summary>
/// <remarks>
/// A replica may use what the others leave, so that one can keep a long log for a follower that fetches a snapshot.
/// An equal share is always its own.
/// </remarks>
internal sealed class LogMemory(long bytesMax)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<GroupId, long> _held = [];
    private long _sum;

    public long BytesMax => bytesMax;

    public long Held => Volatile.Read(ref _sum);

    /// <param name="bytes">What the group's replica holds now.</param>
    /// <returns>What it may hold.</returns>
    public long Report(GroupId group, long bytes)
    {
        lock (_lock)
        {
            _sum += bytes - _held.GetValueOrDefault(group);
            _held[group] = bytes;
            return Math.Max(bytesMax / _held.Count, bytesMax - (_sum - bytes));
        }
    }

    /// <summary>The group's replica has stopped.</summary>
    public void Forget(GroupId group)
    {
        lock (_lock)
        {
            _sum -= _held.Remove(group, out var bytes) ? bytes : 0;
        }
    }
}
