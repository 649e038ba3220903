using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Converts a replica's refusals into replies for clients. Each of these replies allows the client to retry
/// the same request.</summary>
internal static class Refusals
{
    private static readonly TimeSpan BusyHint = TimeSpan.FromMilliseconds(50);

    /// <param name="leader">The node of the replica that is believed to lead, or null if it is unknown.</param>
    public static KvReply Reply(RefusalKind kind, NodeName? leader) => kind switch
    {
        RefusalKind.Busy => new Busy(BusyHint),
        RefusalKind.TooStale => new TooStale(leader),
        RefusalKind.NotLeader => new NotLeader(leader) { NothingDone = true },
        RefusalKind.LeadershipLost => new NotLeader(leader),
        _ => throw new InvariantException("every kind of refusal is handled"),
    };
}
