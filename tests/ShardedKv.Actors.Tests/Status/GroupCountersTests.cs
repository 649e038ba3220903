using ShardedKv.Actors.Metrics;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Actors.Tests.Status;

public class GroupCountersTests
{
    [Fact]
    public void A_change_is_another_leader_than_the_last_one_that_was_known()
    {
        var tallies = new GroupCounters();
        LeaderSeen? Update(long? leader)
        {
            var known = leader is { } number ? new ReplicaId(number) : default(ReplicaId?);
            tallies.Update(new ReplicaStatus(
                new ReplicaId(1), ReplicaRole.Follower, new Term(1), known, default, default, default, default, default, new Membership([new ReplicaId(1)]), []));
            return tallies.Leader;
        }

        Assert.Null(tallies.Leader);
        Assert.Equal([LeaderSeen.None, LeaderSeen.Other, LeaderSeen.None, LeaderSeen.Other], [Update(null), Update(2), Update(null), Update(2)]);
        Assert.Equal(0, tallies.LeaderChanges.Value);
        Assert.Equal([LeaderSeen.Here, LeaderSeen.Other], [Update(1), Update(3)]);
        Assert.Equal(2, tallies.LeaderChanges.Value);

        tallies.Update(null);
        Assert.Null(tallies.Leader);
    }
}
