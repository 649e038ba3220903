using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Integrity;

/// <summary>Compares one replica's checkpoints with those that the other members of its group report, to detect
/// diverged state.</summary>
/// <remarks>Only checkpoints at the same log index are compared. A state counts as correct only if a majority of the
/// voters report it. The class is not thread-safe.</remarks>
internal sealed class StateComparison(ReplicaId self)
{
    /// <summary>The number of checkpoints that are kept for each replica; the oldest is dropped first. At one every ten
    /// seconds, they cover more than a minute.</summary>
    public const int CheckpointsMax = 8;

    // The checkpoints by index and replica. A report may arrive before this replica has reached its index.
    private readonly SortedDictionary<LogIndex, Dictionary<ReplicaId, StateCheckpoint>> reports = [];

    /// <summary>Records a checkpoint, and compares all checkpoints at its index.</summary>
    /// <param name="replica">This replica or another member. Reports from non-members are ignored.</param>
    /// <returns>Null if all known checkpoints at that index are equal, or if there are too few to decide.</returns>
    public HashComparison? Add(ReplicaId replica, StateCheckpoint checkpoint, Membership members)
    {
        if (!members.Members.Contains(replica) && replica != self)
        {
            return null;
        }

        if (!reports.TryGetValue(checkpoint.At, out var there))
        {
            reports.Add(checkpoint.At, there = []);
        }

        there[replica] = checkpoint;
        DropOldCheckpoints(replica);
        ForgetFormerMembers(members);
        return Compare(checkpoint.At, there, members);
    }

    private HashComparison? Compare(LogIndex at, Dictionary<ReplicaId, StateCheckpoint> there, Membership members)
    {
        if (!there.TryGetValue(self, out var own))
        {
            return null;
        }

        var states = there.GroupBy(report => report.Value).ToList();
        if (states.Count == 1)
        {
            return null;
        }

        var agreed = states.Find(
            state => 2 * state.Count(report => members.Voters.Contains(report.Key)) > members.Voters.Length);
        if (agreed is null)
        {
            return there.Keys.Count(members.Voters.Contains) == members.Voters.Length
                ? new HashComparison.Undecided(at, [.. there.Keys.Order()])
                : null;
        }

        return agreed.Key == own
            ? new HashComparison.OthersDiffer(
                at, [.. there.Where(report => report.Value != own).Select(report => report.Key).Order()])
            : new HashComparison.SelfDiffers(
                at, [.. agreed.Select(report => report.Key).Order()], own.DiffersIn(agreed.Key));
    }

    private void DropOldCheckpoints(ReplicaId replica)
    {
        var its = reports.Where(at => at.Value.ContainsKey(replica)).Select(at => at.Key).ToList();
        foreach (var at in its.Take(its.Count - CheckpointsMax))
        {
            Remove(at, replica);
        }
    }

    private void ForgetFormerMembers(Membership members)
    {
        var former = reports.SelectMany(at => at.Value.Keys.Select(replica => (At: at.Key, Replica: replica)))
            .Where(report => report.Replica != self && !members.HasMember(report.Replica)).ToList();
        former.ForEach(report => Remove(report.At, report.Replica));
    }

    private void Remove(LogIndex at, ReplicaId replica)
    {
        reports[at].Remove(replica);
        if (reports[at].Count == 0)
        {
            reports.Remove(at);
        }
    }
}
