using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>Measures how far the read-only nodes are behind in the groups that this node leads.</summary>
/// <remarks>The leader measures, because an absent node reports nothing, and because it needs only its own clock. The
/// age of a replica's last entry would not do: it grows in an idle group, although the replica lacks nothing.</remarks>
internal sealed class ReadOnlyLags
{
    /// <summary>At this many marks for one replica, every second one is dropped. The oldest one stays.</summary>
    private const int MarksMax = 32;

    /// <summary>For each replica, the commit indexes that it has not reached, and when each was first seen.</summary>
    private Dictionary<ReplicaId, List<Mark>> _marks = [];

    private volatile IReadOnlyList<ReadOnlyLag> _current = [];

    /// <summary>The greatest lag of each read-only node at the last measurement. Any thread may read it.</summary>
    public IReadOnlyList<ReadOnlyLag> Current => _current;

    /// <summary>Call on each tick.</summary>
    /// <param name="led">The last reports of the replicas that lead here.</param>
    public void Update(MetaState meta, IEnumerable<ReplicaReport> led, MonotonicTime now)
    {
        var before = _marks;
        _marks = [];
        List<ReadOnlyLag> lags = [];
        foreach (var report in led)
        {
            foreach (var placed in meta.Placements.GetValueOrDefault(report.Group)?.ReadOnly ?? [])
            {
                var marks = _marks[placed.Replica] = before.GetValueOrDefault(placed.Replica) ?? [];
                lags.Add(Measure(placed, report.Status, marks, now));
            }
        }

        _current = [.. lags.GroupBy(lag => lag.Node).Select(node =>
            new ReadOnlyLag(node.Key, node.Max(lag => lag.Entries), node.Max(lag => lag.Milliseconds)))];
    }

    private static ReadOnlyLag Measure(
        ReplicaPlacement placed, ReplicaStatus leader, List<Mark> marks, MonotonicTime now)
    {
        var match = leader.Followers.FirstOrDefault(follower => follower.Replica == placed.Replica)?.Match.Value ?? 0;
        marks.RemoveAll(mark => mark.Commit.Value <= match);
        if (leader.Commit.Value > (marks.Count == 0 ? match : marks[^1].Commit.Value))
        {
            Thin(marks);
            marks.Add(new Mark(leader.Commit, now));
        }

        var age = marks.Count == 0 ? 0 : now.Milliseconds - marks[0].At.Milliseconds;
        return new ReadOnlyLag(placed.Node.Value, Math.Max(0, leader.Commit.Value - match), age);
    }

    private static void Thin(List<Mark> marks)
    {
        if (marks.Count == MarksMax)
        {
            for (var place = MarksMax - 1; place > 0; place -= 2)
            {
                marks.RemoveAt(place);
            }
        }
    }

    private readonly record struct Mark(LogIndex Commit, MonotonicTime At);
}

/// <summary>Describes how far a read-only node lags behind a leader. The member names are sent as JSON.</summary>
/// <param name="Entries">The committed entries that it lacks, in the group in which it lacks the most.</param>
/// <param name="Milliseconds">The oldest entry that it lacks has been committed for at least this long.</param>
internal sealed record ReadOnlyLag(string Node, long Entries, long Milliseconds);
