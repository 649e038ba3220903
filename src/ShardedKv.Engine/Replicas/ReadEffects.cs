using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>A client's read of a key, or of the keys of a shard.</summary>
/// <param name="Request">A <see cref="Get"/> or a <see cref="Scan"/>.</param>
internal readonly record struct KeyRead<TOrigin>(TOrigin Origin, KvRequest Request);

/// <summary>A read of no key: once it is confirmed, whoever asked may tell of the replica's state. Derived from by who asks.</summary>
internal abstract record StateRead(ReadMode Mode);

/// <summary>Read the values from the store as it is now, or later, and answer with them.</summary>
/// <param name="Lease">Null: they are fresh enough. Else they were read under the lease of this term, and are shown only if <see cref="GroupReplica{TOrigin}.MayShow"/> says so afterwards.</param>
internal sealed record ReadKeys<TOrigin>(ImmutableArray<KeyRead<TOrigin>> Reads, Term? Lease) : LifeEffect
{
    /// <summary>The group's log time, for keys that expire.</summary>
    public LogTime Now { get; init; }
}

/// <summary>The store, as it is now or later, lacks nothing that was acknowledged before the read was asked for.</summary>
internal sealed record StateConfirmed(StateRead Read) : LifeEffect;

/// <summary>It may be asked for again.</summary>
/// <param name="LeaderHint">Another replica; null when none is known.</param>
internal sealed record StateNotConfirmed(StateRead Read, RefusalKind Kind, ReplicaId? LeaderHint) : LifeEffect;
