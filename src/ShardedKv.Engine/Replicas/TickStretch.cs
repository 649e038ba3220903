using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Computes how much more slowly replicas tick on a node where very many of them are awake.</summary>
/// <remarks>A new configuration or the loss of a node wakes all groups at once. If their ticks and heartbeats took all
/// of the processors, they would hold one election after another and never get back to sleep. Slower ticks only delay
/// heartbeats and elections, so they cannot affect safety.</remarks>
internal static class TickStretch
{
    /// <summary>Up to this many awake replicas per processor tick at the configured interval.</summary>
    public const int ReplicasPerProcessor = 64;

    /// <returns>The factor for the tick interval. It keeps a leader's heartbeats within the shortest election timeout
    /// of a follower whose node is not slowed down.</returns>
    public static int Of(int awake, int processors, ReplicaOptions raft) => Math.Clamp(
        1 + ((awake - 1) / (ReplicasPerProcessor * processors)),
        1,
        Math.Max(1, (raft.ElectionTicksMin - 1) / raft.HeartbeatTicks));
}
