using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>An immutable snapshot of a member's lease state, for its routers. Any thread can read it.</summary>
/// <param name="Writer">The writer ID that is sent with each write; see <see cref="MemberId"/>.</param>
/// <param name="ValidUntil">Null while the member has no lease.</param>
/// <param name="Unrevoked">The shards that may still accept the writes of an earlier writer.</param>
internal sealed record MemberLeaseState(Guid Writer, MonotonicTime? ValidUntil, ImmutableHashSet<ShardId> Unrevoked)
{
    public bool IsValid(MonotonicTime now) => now < ValidUntil;

    /// <summary>
    /// Returns whether requests may be sent to the shard. An entity that has started on this member must not read from
    /// a shard that can still accept a write of the entity's previous instance.
    /// </summary>
    public bool MayUse(ShardId shard, MonotonicTime now) => IsValid(now) && !Unrevoked.Contains(shard);
}
