using ShardedKv.Core.Groups;

namespace ShardedKv.Core.HandOff;

/// <summary>The result of a <see cref="HandOffCommand"/>. All subtypes are in this file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record HandOffReply : GroupReply
{
    private protected HandOffReply()
    {
    }
}

/// <summary>The command has taken effect, either now or earlier.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HandOffDone : HandOffReply;

/// <summary>The command was refused, and changed nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HandOffRefused(HandOffRefusal Reason) : HandOffReply;
