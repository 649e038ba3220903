using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Sessions;

/// <summary>Pairs a write with its session stamp, as it is stored in the Raft log. The region encodes it with
/// <see cref="CommandCodec"/>, and those bytes go unchanged into peer messages and the log entry.</summary>
internal sealed record Command(SessionStamp Stamp, KvRequest Request)
{
    /// <summary>What the router knows about the request's fencing token.</summary>
    internal TokenCheck TokenCheck { get; init; }

    /// <summary>The sequence number, in the same session, of a write that the shard must decide first; 0 if there is
    /// none.</summary>
    internal long After { get; init; }

    /// <summary>The member of Akka.Cluster that sent the command (<see cref="Engine.Failover.MemberId"/>); null without
    /// failover. A command whose session has this same ID revokes that writer.</summary>
    internal Guid? Writer { get; init; }

    /// <summary>The feature level whose rules are to apply, if that is higher than the request itself needs.</summary>
    internal int Level { get; init; }
}
