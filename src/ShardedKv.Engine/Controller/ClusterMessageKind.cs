namespace ShardedKv.Engine.Controller;

/// <summary>What nodes tell each other about g0. Each may get lost, and is then asked for or proposed again.</summary>
internal enum ClusterMessageKind
{
    /// <summary>A byte, 1 when it was passed on, and a command for g0.</summary>
    Propose,

    /// <summary>The version of g0's state that the sender has, 8 bytes, big-endian; answered with a newer one.</summary>
    AskState,

    /// <summary>g0's state.</summary>
    State,

    /// <summary>A <see cref="MetaQuestion"/>.</summary>
    AskConfirmation,

    /// <summary>The number of the question, 8 bytes, big-endian, and g0's state; no state when it is the version that the question names.</summary>
    Confirmation,
}
