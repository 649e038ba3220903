namespace ShardedKv.Node.Http.Targets;

internal enum ReadVerdict
{
    /// <summary>The value is sent.</summary>
    Send,

    /// <summary>The client has it: 304.</summary>
    NotModified,

    /// <summary>It is not at a revision that the client asks for: 412.</summary>
    Failed,
}
