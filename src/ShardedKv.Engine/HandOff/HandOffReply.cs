using ShardedKv.Core.Groups;

namespace ShardedKv.Engine.HandOff;

/// <summary>The result of a <see cref="HandOffCommand"/>. All subtypes are in this file.</summary>
internal abstract record HandOffReply : GroupReply
{
    private protected HandOffReply()
    {
    }
}

/// <summary>The command has taken effect, either now or earlier.</summary>
internal sealed record HandOffDone : HandOffReply;

/// <summary>The command was refused, and changed nothing.</summary>
internal sealed record HandOffRefused(HandOffRefusal Reason) : HandOffReply;
