using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>An action that the caller of a <see cref="HandOffDriver"/> must carry out. All subtypes are in this
/// file.</summary>
internal abstract record HandOffEffect
{
    private protected HandOffEffect()
    {
    }
}

/// <summary>Send the request to a replica of another group. Pass the answer, which may come late, twice or never, to
/// <c>HandOffDriver.Answered</c>.</summary>
/// <param name="ReplicaCounter">A round-robin counter. Taken modulo the number of replicas in the group's placement, it
/// selects the replica.</param>
internal sealed record AskGroup(GroupId Group, int ReplicaCounter, HandOffMessage Question) : HandOffEffect;

/// <summary>Propose the command in the driver's own group, and pass the result to
/// <see cref="HandOffDriver.Replied"/>.</summary>
internal sealed record ProposeHandOff(HandOffCommand Command) : HandOffEffect;
