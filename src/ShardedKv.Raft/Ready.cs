using System.Collections.Immutable;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Raft;

/// <summary>
/// A batch of work that the caller must carry out for a <see cref="Replica"/>: state to write, messages to send,
/// entries to apply and reads to serve.
/// </summary>
/// <remarks>
/// The caller may take further batches before a write completes, but the writes must complete in order.
/// </remarks>
internal sealed record Ready
{
    /// <summary>
    /// The term and vote to write together with <see cref="Entries"/>, or null if they are unchanged.
    /// </summary>
    public HardState? HardState { get; init; }

    /// <summary>
    /// The log's new start after a compaction or an installed snapshot, or null if it is unchanged. Write it before the
    /// entries. Stored entries up to the start are discarded. Later ones are kept only if the stored log has an entry
    /// with exactly the start's index and term.
    /// </summary>
    public LogStart? LogStart { get; init; }

    /// <summary>
    /// The contiguous entries to write. If the first index was written before, the stored log must be truncated at that
    /// index.
    /// </summary>
    public ImmutableArray<Entry> Entries { get; init; } = [];

    /// <summary>
    /// The messages to send at once, in parallel with the write. None reveals a term or vote of this replica that is
    /// not yet durable.
    /// </summary>
    public ImmutableArray<Message> SendNow { get; init; } = [];

    /// <summary>
    /// The messages to send after calling <see cref="Replica.Persisted"/> with <see cref="Token"/>, or at once if
    /// <see cref="NeedsPersist"/> is false.
    /// </summary>
    public ImmutableArray<Message> SendAfterPersist { get; init; } = [];

    /// <summary>
    /// A snapshot to fetch from its source, or null. It replaces the store after all entries that were handed out
    /// earlier. The caller must then call <see cref="Replica.SnapshotInstalled"/> or
    /// <see cref="Replica.SnapshotFailed"/>. Until then, the replica hands out no entries to apply and no other
    /// snapshot.
    /// </summary>
    public SnapshotReference? Snapshot { get; init; }

    /// <summary>
    /// Whether a follower needs entries that have been compacted. The caller should create a snapshot and call
    /// <see cref="Replica.SnapshotMade"/>. The request is repeated for as long as the snapshot is needed.
    /// </summary>
    public bool SnapshotWanted { get; init; }

    /// <summary>Identifies the write. It is valid only if <see cref="NeedsPersist"/> is true.</summary>
    public PersistToken Token { get; init; }

    /// <summary>
    /// Whether there is a hard state, a log start or an entry to write. If so, the caller must call
    /// <see cref="Replica.Persisted"/> once the write is durable.
    /// </summary>
    public bool NeedsPersist { get; init; }

    /// <summary>
    /// The committed entries to apply, in order. A <see cref="Replica"/> object hands out each entry once, and only
    /// after it is durable on this replica.
    /// </summary>
    public ImmutableArray<Entry> Committed { get; init; } = [];

    /// <summary>The confirmed reads. The caller may serve each once the store has applied its index.</summary>
    public ImmutableArray<ReadState> ReadStates { get; init; } = [];

    /// <summary>
    /// The accepted reads that cannot be confirmed, because this replica lost its leadership, or because the leader to
    /// which they were forwarded was replaced or did not reply.
    /// </summary>
    public ImmutableArray<ReadToken> FailedReads { get; init; } = [];
}
