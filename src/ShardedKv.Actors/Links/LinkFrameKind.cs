namespace ShardedKv.Actors.Links;

/// <summary>What a frame holds. A number is never reused.</summary>
internal enum LinkFrameKind : byte
{
    /// <summary>Hello of peer.proto.</summary>
    Hello = 1,

    /// <summary>Batch of peer.proto.</summary>
    Batch = 2,
}
