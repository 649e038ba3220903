using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>What a member's routers have to know of its lease. Any thread can read it.</summary>
/// <param name="Writer">Goes with each write; see <see cref="MemberId"/>.</param>
/// <param name="ValidUntil">Null while the member has no lease.</param>
/// <param name="Unrevoked">The shards that may still accept the writes of an earlier writer.</param>
internal sealed record MemberStanding(Guid Writer, MonotonicTime? ValidUntil, ImmutableHashSet<ShardId> Unrevoked)
{
    public bool IsValid(MonotonicTime now) => now < ValidUntil;

    /// <summary>An entity that has started here must not read from a shard in which a write of its predecessor can
    /// still arrive.</summary>
    public bool MayUse(ShardId shard, MonotonicTime now) => IsValid(now) && !Unrevoked.Contains(shard);
}
