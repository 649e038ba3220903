using ShardedKv.Core.Groups;

namespace ShardedKv.Core.HandOff;

/// <summary>The answer to a <see cref="HandOffCommand"/>. Closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record HandOffReply : GroupReply
{
    private protected HandOffReply()
    {
    }
}

/// <summary>The group is as the command wants it; also when it was before.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HandOffDone : HandOffReply;

/// <summary>Nothing was changed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HandOffRefused(HandOffRefusal Reason) : HandOffReply;
