using ShardedKv.Core.Entities;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Recoveries;

/// <summary>The fence of one incarnation of a persistent actor. The class is thread-safe.</summary>
internal sealed class ActorFence(EntityKeys entity, EntityFence recovered)
{
    private long _highest = recovered.Highest ?? -1;

    public EntityKeys Entity => entity;

    public EntityFence Value =>
        recovered with { Highest = Volatile.Read(ref _highest) is >= 0 and var known ? known : null };

    /// <summary>Call it when the actor's events up to this number are stored, and with 0 when a snapshot is.</summary>
    public void Stored(long highest)
    {
        for (var known = Volatile.Read(ref _highest); known < highest; known = Volatile.Read(ref _highest))
        {
            Interlocked.CompareExchange(ref _highest, highest, known);
        }
    }
}
