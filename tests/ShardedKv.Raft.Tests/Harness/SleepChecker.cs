namespace ShardedKv.Raft.Tests.Harness;

/// <summary>A leader sleeps only when every member that is not read-only has its whole log on disk.</summary>
internal sealed class SleepChecker(IReadOnlyDictionary<ReplicaId, ScenarioReplica> replicas)
{
    private readonly Dictionary<ReplicaId, (int Driver, Term Term)> _asleep = [];

    /// <summary>How often a leader fell asleep.</summary>
    public int Sleeps { get; private set; }

    public void Observe(ScenarioReplica replica, ReplicaStatus status)
    {
        if (status.Role != ReplicaRole.Leader || !replica.Live!.IsAsleep)
        {
            _asleep.Remove(replica.Id);
            return;
        }

        if (!_asleep.TryAdd(replica.Id, (replica.Driver, status.Term)))
        {
            return;
        }

        Sleeps++;
        Assert.True(status.Commit == status.LastLog.Index, $"{replica} sleeps with {status.LastLog} not committed");
        var readOnly = status.Followers.Where(follower => follower.IsReadOnly).Select(follower => follower.Replica);
        Assert.All(status.Membership.Members.Except(readOnly), member =>
            Assert.True(replicas[member].Disk.Holds(status.LastLog), $"{replica} sleeps, {member} lacks {status.LastLog}"));
    }
}
