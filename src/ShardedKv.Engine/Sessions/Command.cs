using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Core.Requests;

/// <summary>A write under its session, as it stands in the log. Encoded once, at the door (<see cref="CommandCodec"/>); the bytes go
/// unchanged into peer messages, the entry and the journal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Command(SessionStamp Stamp, KvRequest Request)
{
    /// <summary>What the router knows about the request's fencing token.</summary>
    internal TokenCheck TokenCheck { get; init; }

    /// <summary>The sequence of the same session that the shard must have decided first; 0 if there is none.</summary>
    internal long After { get; init; }

    /// <summary>The member of Akka.Cluster that has sent it (<see cref="Engine.Failover.MemberId"/>); null without
    /// failover. A command whose session has this id revokes that writer.</summary>
    internal Guid? Writer { get; init; }

    /// <summary>The feature level whose rules are to apply, if that is higher than the request itself needs.</summary>
    internal int Level { get; init; }
}
