using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Nodes;

/// <summary>Whom a replica answers.</summary>
/// <param name="Packet">What it was asked.</param>
/// <param name="Known">The newest entry that any replica had applied when it was asked; 0 for a read that may be older.</param>
internal sealed record Caller(Packet Packet, LogIndex Known = default);

/// <summary>A read that a replica serves also when it does not lead, with its leader's word.</summary>
internal sealed record ForwardedRead(KeyRead<Caller> Read) : StateRead(Engine.Drivers.ReadMode.Forwarded);

/// <summary>Asks a replica to confirm that it is current, so that its node can answer a lookup.</summary>
internal sealed record LookupQuestion(Action Refused, Action Confirmed) : StateRead(Engine.Drivers.ReadMode.Forwarded);
