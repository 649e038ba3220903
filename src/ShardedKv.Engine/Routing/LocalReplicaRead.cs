using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Tracks the attempts of a read that a read-only node may serve from its own replicas.</summary>
/// <remarks>A read-only node must keep serving while it reaches no voter. Its attempts therefore alternate between its
/// own replica and the voters, whereas other nodes ask their own replica only once.</remarks>
internal sealed class LocalReplicaRead(NodeName self, ReadTier tier)
{
    /// <summary>How many other groups on this node are asked for a shard that is moving.</summary>
    public const int OtherGroupsMax = 16;

    private Queue<GroupId>? _otherGroups;
    private int _unansweredAttempts;

    public NodeName Self => self;

    /// <summary>The number of attempts that went to other nodes. It selects the next voter in round-robin
    /// order.</summary>
    public int VoterAttempts { get; private set; }

    /// <summary>Whether the read's tier limits staleness. If no replica serves such a read, it fails as too
    /// stale.</summary>
    public bool NeedsRecentData => tier is not ReadTier.EventualTier;

    public bool ShouldAskSelf(NodeName? lastTarget, int redirects) => lastTarget != self && redirects == 0;

    public void SentTo(NodeName target)
    {
        if (target != self)
        {
            VoterAttempts++;
            _unansweredAttempts++;
        }
    }

    public void RecordReply(NodeName? target, KvReply reply)
    {
        if (target != self && reply is not Unavailable)
        {
            _unansweredAttempts = 0;
        }
    }

    /// <summary>Whether the last known leader and each of the voters have failed to answer.</summary>
    public bool IsCutOff(Placement? placement) => _unansweredAttempts > placement?.Replicas.Length;

    /// <summary>
    /// This node's replicas and its copy of the shard map lag by different amounts, so a shard that has moved can be in
    /// a group other than the one that the map names. Any group that serves the shard may answer an eventual read, and
    /// also a session read, because the shard's revision moves with it.
    /// </summary>
    /// <returns>The next group to ask on this node; null if there is none.</returns>
    public GroupId? NextGroup(RoutingView routes, KvRequest read)
    {
        _otherGroups ??= new(tier is ReadTier.BoundedTier ? [] : routes.OtherGroupsFor(read).Take(OtherGroupsMax));
        return _otherGroups.TryDequeue(out var group) ? group : null;
    }
}
