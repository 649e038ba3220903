using ShardedKv.Core.Configurations;
using ShardedKv.Core.Integrity;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>A node's part of comparing states: which nodes are told what its replicas noted, when and how often, and what is made of their word. Pure. One caller.</summary>
internal sealed class StateComparisons
{
    /// <summary>A message may be lost, and the note of a silent group is not followed by another.</summary>
    public const int SendingsMax = 3;

    private static readonly long Pause = (long)CheckpointSchedule.Interval.TotalMilliseconds;

    private readonly Dictionary<GroupId, Own> owns = [];

    /// <summary>The hashes of a replica of this node were noted.</summary>
    /// <param name="nodes">The others that have a replica of the group.</param>
    /// <returns>As <see cref="StateComparison.Add"/>.</returns>
    public StateVerdict? Noted(StateNoted noted, Membership members, IEnumerable<NodeName> nodes, MonotonicTime now)
    {
        if (!owns.TryGetValue(noted.Group, out var own) || own.Replica != noted.Replica)
        {
            owns[noted.Group] = own = new Own(noted.Replica);
        }

        own.Newest = noted;
        own.Nodes = [.. nodes];
        own.SendingsLeft = SendingsMax;
        own.SendAt = now.Milliseconds;
        return own.Comparison.Add(noted.Replica, noted.Checkpoint, members);
    }

    /// <summary>Another node says what its replica noted.</summary>
    /// <param name="members">Null: no replica of the group runs here.</param>
    /// <returns>As <see cref="StateComparison.Add"/>.</returns>
    public StateVerdict? Heard(StateNoted noted, Membership? members)
    {
        if (members is null || !owns.TryGetValue(noted.Group, out var own) || own.Replica == noted.Replica)
        {
            return null;
        }

        var verdict = own.Comparison.Add(noted.Replica, noted.Checkpoint, members);
        if (verdict is StateVerdict.OthersDiffer && own.Newest?.Checkpoint.At == verdict.At)
        {
            // A node that has just started may have missed what the others noted in a silence long ago.
            own.SendingsLeft = Math.Max(own.SendingsLeft, 1);
        }

        return verdict;
    }

    /// <summary>The replica is down; another, or the same over another store, may follow.</summary>
    public void Forget(GroupId group) => owns.Remove(group);

    /// <summary>Now and then.</summary>
    /// <param name="isKnown">The node can be sent to.</param>
    /// <returns>What each node is to be told now, in one message.</returns>
    public IReadOnlyDictionary<NodeName, List<StateNoted>> Due(MonotonicTime now, Func<NodeName, bool> isKnown)
    {
        var due = new SortedDictionary<NodeName, List<StateNoted>>();
        foreach (var own in owns.Values.Where(own => own.SendingsLeft > 0 && own.SendAt <= now.Milliseconds))
        {
            own.SendingsLeft--;
            own.SendAt = now.Milliseconds + Pause;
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

    private sealed class Own(ReplicaId replica)
    {
        public ReplicaId Replica => replica;

        public StateComparison Comparison { get; } = new(replica);

        public StateNoted? Newest { get; set; }

        public IReadOnlyList<NodeName> Nodes { get; set; } = [];

        public int SendingsLeft { get; set; }

        public long SendAt { get; set; }
    }
}
