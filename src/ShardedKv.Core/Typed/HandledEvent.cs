namespace ShardedKv.Core.Typed;

/// <summary>What the libraries know of the event for which a projection's handler calls them.</summary>
/// <param name="Timestamp">When the event was stored. It tells the event from one with the same number that was erased,
/// or lost in a restore.</param>
/// <param name="IsReplay">The projection had got past the event before a rebuild.</param>
internal sealed record HandledEvent(string PersistenceId, long SequenceNr, long Timestamp, bool IsReplay);
