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
        LeaderSeen? Follow(long? leader)
        {
            var known = leader is { } number ? new ReplicaId(number) : default(ReplicaId?);
            tallies.Follow(new ReplicaStatus(
                new ReplicaId(1), ReplicaRole.Follower, new Term(1), known, default, default, default, default, default, new Membership([new ReplicaId(1)]), []));
            return tallies.Leader;
        }

        Assert.Null(tallies.Leader);
        Assert.Equal([LeaderSeen.None, LeaderSeen.Other, LeaderSeen.None, LeaderSeen.Other], [Follow(null), Follow(2), Follow(null), Follow(2)]);
        Assert.Equal(0, tallies.LeaderChanges.Value);
        Assert.Equal([LeaderSeen.Here, LeaderSeen.Other], [Follow(1), Follow(3)]);
        Assert.Equal(2, tallies.LeaderChanges.Value);

        tallies.Follow(null);
        Assert.Null(tallies.Leader);
    }
}
