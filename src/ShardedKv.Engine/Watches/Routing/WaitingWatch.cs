using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Watches;

/// <summary>Holds the state of a client's watch request until it is answered.</summary>
/// <param name="shards">The shards that can have keys of its range: one, or all.</param>
internal sealed class WaitingWatch<TClient>(PendingRequest<TClient> request, ImmutableArray<ShardAssignment> shards)
{
    private readonly Watch _watch = (Watch)request.Request;

    public PendingRequest<TClient> Request { get; } = request;

    /// <summary>A unique number, which increases in the order in which requests arrive.</summary>
    public long Number => Request.Correlation.Value;

    public KeyRange Range => _watch.Range;

    public bool WantsPersistence => PersistenceKeys.AreWatchedBy(Range);

    public SessionToken From => _watch.From!;

    public ImmutableArray<ShardAssignment> Shards => shards;

    /// <summary>
    /// When to answer the watch if nothing changes: at its deadline, or earlier to give it a newer token.
    /// </summary>
    public long DueAt { get; set; } = request.Deadline;

    /// <summary>
    /// Whether the deadline has passed, and the watch only waits for the reply to a recent probe or poll.
    /// </summary>
    public bool IsOverdue { get; set; }

    /// <summary>
    /// The shards whose feeds do not reach back to the client's token, each with the revision up to which the shard
    /// itself has been read for this client.
    /// </summary>
    public Dictionary<ShardId, Revision> Behind { get; } = [];

    /// <summary>When the watch arrived, or when a poll for its missed changes was last queued.</summary>
    public long AskedAt { get; set; }

    /// <summary>
    /// The number of probes sent before the watch arrived. Only a later probe can prove that its token is ahead of a
    /// shard.
    /// </summary>
    public long ProbesBefore { get; init; }

    /// <summary>
    /// Whether the token names a revision that a shard is not known to have reached. The watch gets no changes until a
    /// probe settles that. Otherwise the shard could pass that revision meanwhile, and the changes up to it would be
    /// skipped.
    /// </summary>
    public bool IsHeldBack { get; set; }

    /// <summary>Returns a copy of the watch in the state that it had on arrival.</summary>
    public WaitingWatch<TClient> ResetCopy() => new(Request, shards) { AskedAt = AskedAt, ProbesBefore = ProbesBefore };

    /// <summary>Whether the client has yet to be told of this change.</summary>
    public bool Wants(KeyChange change) =>
        change.Revision > From.Of(change.At.Shard) && Range.Contains(change.Key)
        && (WantsPersistence || !ReservedKeys.Contains(change.Key.Span));
}
