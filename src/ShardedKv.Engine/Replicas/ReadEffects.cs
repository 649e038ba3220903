using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>A client's read of a key or of a shard, together with its origin.</summary>
/// <param name="Request">The read, such as a <see cref="Get"/> or a <see cref="Scan"/>.</param>
internal readonly record struct KeyRead<TOrigin>(TOrigin Origin, KvRequest Request);

/// <summary>A read of the replica's state instead of a key. Once it is confirmed, the requester may report that state.
/// Each requester derives its own record from this one.</summary>
internal abstract record StateRead(ReadMode Mode);

/// <summary>Read the values from the store as it is now or later, and send them to their origins.</summary>
/// <param name="Lease">The term of the lease that the reads rely on. The values may then be sent only if
/// <see cref="GroupReplica{TOrigin}.CheckLeaseOrRetry"/> is true afterwards. Null if no such check is needed.</param>
internal sealed record ReadKeys<TOrigin>(ImmutableArray<KeyRead<TOrigin>> Reads, Term? Lease) : DriverEffect
{
    /// <summary>The group's log time, which decides whether a key has expired.</summary>
    public LogTime Now { get; init; }
}

/// <summary>Reports that the store, from now on, holds every write that was acknowledged before the read was
/// requested.</summary>
internal sealed record StateConfirmed(StateRead Read) : DriverEffect;

/// <summary>Reports that a state read was refused. It may be retried.</summary>
/// <param name="LeaderHint">Another replica that is believed to lead, or null if none is known.</param>
internal sealed record StateNotConfirmed(StateRead Read, RefusalKind Kind, ReplicaId? LeaderHint) : DriverEffect;
