using ShardedKv.Engine.Admission;
using ShardedKv.Raft;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>The product's <see cref="MemoryShares"/> of one region, in virtual time.</summary>
internal sealed class SimulatedMemory(VirtualTime time, long bytesMax) : IClientMemory
{
    private readonly MemoryShares _shares = new(bytesMax);

    public bool IsFree => !_shares.HasWaiters && Enum.GetValues<MemoryUse>().All(use => _shares.Held(use) == 0);

    public bool IsCrowded => _shares.IsCrowded;

    private MonotonicTime Now => new((long)time.Now.TotalMilliseconds);

    public bool TryTake(MemoryUse use, long bytes) => _shares.TryTake(use, bytes);

    public void Take(MemoryUse use, long bytes) => _shares.Take(use, bytes);

    public void Release(MemoryUse use, long bytes) => _shares.Release(use, bytes, Now);

    /// <param name="ended">Is told once whether the memory was taken in time.</param>
    public void Wait(MemoryUse use, long bytes, TimeSpan patience, Action<bool> ended)
    {
        if (TryTake(use, bytes))
        {
            ended(true);
            return;
        }

        LinkedListNode<MemoryWaiter>? place = null;
        place = _shares.Wait(new(use, bytes, Now, () => time.After(TimeSpan.Zero, End)));
        time.After(patience, End);

        void End()
        {
            if (place is { } waiting)
            {
                place = null;
                ended(_shares.EndWait(waiting));
            }
        }
    }
}
