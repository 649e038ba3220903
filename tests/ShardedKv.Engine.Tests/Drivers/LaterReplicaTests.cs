using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A replica that was added later begins, like all, with the group's founders as its members, and is none of
/// them.</summary>
public sealed class LaterReplicaTests
{
    private static readonly ReplicaId Later = new(4);

    [Fact]
    public void It_never_campaigns_by_the_founders_that_it_begins_with()
    {
        var driver = Begun();

        for (var tick = 1; tick <= 500; tick++)
        {
            driver.Tick(new MonotonicTime(tick * 100), new LogTime(tick * 100));
            Assert.Empty(Sent<Message>(Drive.AllOf(driver)));
        }

        driver.Campaign();
        Drive.AllOf(driver);
        driver.Receive(new TimeoutNow() { From = Self, To = Later, Term = Term.Zero });
        Drive.AllOf(driver);
        Assert.Equal((ReplicaRole.Follower, Term.Zero), (driver.Status.Role, driver.Status.Term));
    }

    private static RaftDriver Begun() =>
        new RaftReplay(Later, Three).Finish(StoreState.Empty, new ReplicaOptions { Self = Later }, seed: 1, null);
}
