using ShardedKv.Core.Configurations;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Integrity;

/// <summary>Runs the state comparisons of all replicas on one node. It decides when their checkpoints are sent to which
/// nodes, and passes the other nodes' checkpoints to each group's <see cref="StateComparison"/>.</summary>
/// <remarks>The class does no I/O and is not thread-safe. The node's <c>ComparisonWork</c> owns it.</remarks>
internal sealed class StateComparisons
{
    /// <summary>How often a checkpoint is sent. A message may be lost, and no later checkpoint follows the last one of
    /// an idle group.</summary>
    public const int SendsMax = 3;

    private static readonly long ResendMilliseconds = (long)CheckpointSchedule.Interval.TotalMilliseconds;

    private readonly Dictionary<GroupId, Own> localReplicas = [];

    /// <summary>Handles a new checkpoint of a replica on this node, and schedules it for sending.</summary>
    /// <param name="nodes">The other nodes that have a replica of the group.</param>
    /// <returns>See <see cref="StateComparison.Add"/>.</returns>
    public HashComparison? HandleLocalCheckpoint(
        CheckpointReport noted, Membership members, IEnumerable<NodeName> nodes, MonotonicTime now)
    {
        if (!localReplicas.TryGetValue(noted.Group, out var own) || own.Replica != noted.Replica)
        {
            localReplicas[noted.Group] = own = new Own(noted.Replica);
        }

        own.Newest = noted;
        own.Nodes = [.. nodes];
        own.SendingsLeft = SendsMax;
        own.SendAt = now.Milliseconds;
        return own.Comparison.Add(noted.Replica, noted.Checkpoint, members);
    }

    /// <summary>Handles a checkpoint that another node has reported.</summary>
    /// <param name="members">The group's members, or null if no replica of the group runs on this node.</param>
    /// <returns>See <see cref="StateComparison.Add"/>.</returns>
    public HashComparison? HandlePeerCheckpoint(CheckpointReport noted, Membership? members)
    {
        if (members is null || !localReplicas.TryGetValue(noted.Group, out var own) || own.Replica == noted.Replica)
        {
            return null;
        }

        var verdict = own.Comparison.Add(noted.Replica, noted.Checkpoint, members);
        if (verdict is HashComparison.OthersDiffer && own.Newest?.Checkpoint.At == verdict.At)
        {
            // Send the checkpoint again. A node that has just started may have missed it, if the group has long been
            // idle.
            own.SendingsLeft = Math.Max(own.SendingsLeft, 1);
        }

        return verdict;
    }

    /// <summary>Forgets a group's checkpoints when its replica stops. A different replica, or the same one with a
    /// different store, may start later.</summary>
    public void Forget(GroupId group) => localReplicas.Remove(group);

    /// <summary>Collects the checkpoints that are due for sending. Call it periodically.</summary>
    /// <param name="isKnown">Whether messages can be sent to a node.</param>
    /// <returns>The checkpoints to send to each node now, in one message.</returns>
    public IReadOnlyDictionary<NodeName, List<CheckpointReport>> Due(MonotonicTime now, Func<NodeName, bool> isKnown)
    {
        var due = new SortedDictionary<NodeName, List<CheckpointReport>>();
        foreach (var own in localReplicas.Values.Where(own => own.SendingsLeft > 0 && own.SendAt <= now.Milliseconds))
        {
            own.SendingsLeft--;
            own.SendAt = now.Milliseconds + ResendMilliseconds;
            foreach (var node in own.Nodes.Where(isKnown))
            {
                if (!due.TryGetValue(node, out var items))
                {
                    due.Add(node, items = []);
                }

                items.Add(own.Newest!);
            }
        }

        return due;
    }

    /// <summary>The comparison and the sending schedule of one replica on this node.</summary>
    private sealed class Own(ReplicaId replica)
    {
        public ReplicaId Replica => replica;

        public StateComparison Comparison { get; } = new(replica);

        public CheckpointReport? Newest { get; set; }

        public IReadOnlyList<NodeName> Nodes { get; set; } = [];

        public int SendingsLeft { get; set; }

        public long SendAt { get; set; }
    }
}
