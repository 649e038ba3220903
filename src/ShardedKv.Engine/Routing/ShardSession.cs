using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Issues the sequence numbers of the session under which a region writes to one shard. Each shard has its own
/// session, so that an unavailable shard holds back only its own low-water mark, and the others can discard their
/// stored replies.</summary>
/// <param name="openedAt">The opening time in the shard's time, or <see cref="SessionStamp.Unknown"/> if the region
/// does not know the shard's time.</param>
/// <param name="now">The opening time by the region's clock.</param>
internal sealed class ShardSession(SessionId id, LogTime openedAt, MonotonicTime now)
{
    private readonly LinkedList<long> _outstanding = new();
    private long _last;

    public LogTime OpenedAt => openedAt;

    /// <summary>The session's age by the region's clock.</summary>
    public TimeSpan Age(MonotonicTime at) => TimeSpan.FromMilliseconds(at.Milliseconds - now.Milliseconds);

    /// <summary>The count of sequence numbers from the oldest unanswered one to the newest, inclusive.</summary>
    public long Span => _outstanding.First is null ? 0 : _last - _outstanding.First.Value + 1;

    /// <summary>Issues the next sequence number. It is outstanding until it is passed to
    /// <see cref="Return"/>.</summary>
    public SessionTicket IssueTicket() => new(this, _outstanding.AddLast(++_last));

    /// <summary>Returns the stamp for an outstanding sequence number. Its low-water mark promises that nothing below
    /// the oldest unanswered number will be sent again.</summary>
    public SessionStamp Stamp(SessionTicket ticket) =>
        new(id, openedAt, ticket.Sequence, _outstanding.First!.Value - 1);

    public void Return(SessionTicket ticket) => _outstanding.Remove(ticket.Node);
}

/// <summary>Holds one sequence number of a session until its request has a final reply.</summary>
internal sealed record SessionTicket(ShardSession Session, LinkedListNode<long> Node)
{
    public long Sequence => Node.Value;
}
