namespace ShardedKv.Engine.Controller;

/// <summary>The messages that nodes exchange about the meta group (g0). Any of them may be lost, so the sender repeats
/// its request or proposal.</summary>
internal enum ClusterMessageKind
{
    /// <summary>A proposal. The body is one byte, which is 1 if the message was forwarded, and then a command for
    /// g0.</summary>
    Propose,

    /// <summary>A request for a newer state of g0. The body is the version that the sender has (8 bytes, big-endian).
    /// Only a node with a newer state answers.</summary>
    AskState,

    /// <summary>The body is an encoded state of g0.</summary>
    State,

    /// <summary>A request for a linearizable read of g0's state. The body is a <see cref="MetaQuestion"/>.</summary>
    AskConfirmation,

    /// <summary>The answer to <see cref="AskConfirmation"/>. The body is the question's number (8 bytes, big-endian)
    /// and then g0's state, which is omitted unless it is newer than the version in the question.</summary>
    Confirmation,
}
