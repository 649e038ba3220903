using ShardedKv.Raft;

namespace ShardedKv.Core.HandOff;

/// <summary>What the shell of a <see cref="HandOffDriver"/> carries out. Closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record HandOffEffect
{
    private protected HandOffEffect()
    {
    }
}

/// <summary>Send the question to a replica of the group; its answer comes by Answered, late, twice or never.</summary>
/// <param name="Turn">Which: that place of the group's placement, counted round and round.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AskGroup(GroupId Group, int Turn, HandOffMessage Question) : HandOffEffect;

/// <summary>Propose the command in the own group; what becomes of it comes by Replied.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProposeHandOff(HandOffCommand Command) : HandOffEffect;
