using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.Journals;
using ShardedKv.Compatibility.Tests.Programs;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Core.Sessions;
using ShardedKv.Node.Http;
using ShardedKv.Raft;
using static ShardedKv.Compatibility.Tests.Api.OneShard;

namespace ShardedKv.Compatibility.Tests.Api;

/// <summary>Calls as they were written against 3f9f86b still compile and work.</summary>
public sealed class ForwarderTests
{
    private static readonly LogTime Wall = new(1_000_000);
    private static readonly MonotonicTime Start = new(0);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);
    private static readonly Get Read = new(Key.FromText("key"));

    /// <summary>Outside of the pragma below: a warning would break the builds of programs for d557741.</summary>
    [Fact]
    public void Calls_that_a_forwarder_would_also_take_bind_to_the_current_members()
    {
        const int Level = FeatureLevels.Known;
        var (_, _, time, _, _) = new HandOffManifest(1, new Revision(2), Wall, null, new RoutingRange(0, 1));
        Replica().Tick(Start, Wall);

        Assert.InRange(Level, FeatureLevels.TransactionParts, int.MaxValue);
        Assert.Equal(Wall, time);
        Assert.IsType<Restart.FetchStore>(Restart.After(LifeEnd.StoreBehind, 0));
        Assert.IsType<Restart.Repair>(Restart.After(LifeEnd.StoreBehind, 0, isAlone: true));
    }

#pragma warning disable CS0618 // The obsolete members are the subject.
    [Fact]
    public void A_router_that_is_given_the_wall_clock_routes_and_answers()
    {
        var router = new Router<string>(new RouterOptions(), () => new SessionId(Guid.NewGuid()));
        router.Configure(Meta, Start, Wall);
        router.LeaderKnown(Group, N2, Start, Wall);

        router.Accept("client", Read, Deadline, Start, Wall);
        Assert.Equal(N2, Next(router).Target);

        router.NodeLost(N2, Start, Wall);
        router.Tick(new MonotonicTime(100), Wall);
        var again = Next(router);
        Assert.NotNull(again.Target);

        router.Replied(again.Request.Correlation, new NotFound(), new MonotonicTime(100), Wall);
        Assert.IsType<NotFound>(Next(router).Reply);
    }

    [Fact]
    public void A_router_that_is_closed_without_a_reason_answers_what_waits()
    {
        var router = new Router<string>(new RouterOptions(), () => new SessionId(Guid.NewGuid()));
        router.Accept("client", Read, Deadline, Start, Wall);

        router.Close();

        Assert.Equal(new Unavailable("this node is stopping"), Next(router).Reply);
    }

    [Fact]
    public void The_full_nodes_of_the_controller_are_those_whose_disks_have_no_room()
    {
        var first = new ControllerFacts { Full = new HashSet<NodeName> { N1 } };
        var second = first with { Full = new HashSet<NodeName> { N2 } };

        Assert.False(first.Disks[N1].HasRoom);
        Assert.Equal([N1], first.Full);
        Assert.Equal([N2], second.Full);
    }

    [Fact]
    public void The_time_of_a_manifest_keeps_its_first_name()
    {
        var manifest = new HandOffManifest(
            Hash: 1, Revision: new Revision(2), LogTime: Wall, Restored: null, Range: new RoutingRange(0, 1));

        manifest.Deconstruct(Hash: out _, Revision: out _, LogTime: out var time, Restored: out _, Range: out _);

        Assert.Equal((Wall, Wall, Wall), (manifest.Time, manifest.LogTime, time));
        Assert.Equal(new LogTime(7), (manifest with { LogTime = new LogTime(7) }).Time);
    }

    [Fact]
    public void A_replica_that_is_given_the_wall_clock_starts_an_election()
    {
        var replica = Replica();
        Assert.Equal(ReplicaRole.Follower, replica.Status.Role);

        for (var tick = 0; tick < 200; tick++)
        {
            replica.Tick(now: new MonotonicTime(tick * 20), wallClock: Wall);
        }

        Assert.Equal(ReplicaRole.PreCandidate, replica.Status.Role);
    }

    [Fact]
    public void The_rule_for_restarts_is_still_a_function_of_three_arguments()
    {
        Func<LifeEnd, int, bool, Restart> after = Restart.After;

        Assert.Equal(new Restart.Later(TimeSpan.FromSeconds(8)), after(LifeEnd.JournalRefused, 3, false));
    }

    [Fact]
    public void The_documents_of_http_are_made_from_the_state_of_the_meta_group()
    {
        var configuration = ConfigurationJson.Of(meta: Meta);
        var query = QueryJson.Of(meta: Meta, Meta.LastConfiguration());

        Assert.Equal(Group.Value, Assert.Single(configuration.Shards).Group);
        Assert.Equal<string>(["n1", "n2"], Assert.Single(query.Groups).Nodes);
    }

    [Fact]
    public async Task A_journal_tells_its_highest_sequence_number_without_a_cancellation_token()
    {
        using var folder = new TestFolder();
        var settings =
            OrderLog.Settings.Replace("{directory}", folder.Sub("orders").Replace('\\', '/'), StringComparison.Ordinal);
        var config = ConfigurationFactory.ParseString(settings).WithFallback(ShardedKvExtension.DefaultConfig());
        var system = ActorSystem.Create("orders", config);
        try
        {
            await system.ActorOf(Props.Create(() => new OrderLog())).Ask<int>("order", TimeSpan.FromSeconds(30));
            var started = (ActorRefWithCell)Akka.Persistence.Persistence.Instance.Apply(system).JournalFor("shop.journal");
            var journal = (SegmentedLogJournal)InstanceOf((ActorCell)started.Underlying);

            Assert.Equal(1, await journal.ReadHighestSequenceNrAsync("orders", 0));
        }
        finally
        {
            await system.Terminate();
        }
    }
#pragma warning restore CS0618

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Actor")]
    private static extern ActorBase InstanceOf(ActorCell cell);

    private static ReplicaLife Replica()
    {
        var self = new ReplicaId(1);
        return new Recovery(self, Membership.Of(self, new ReplicaId(2), new ReplicaId(3)))
            .Finish(StoreState.Empty, new ReplicaOptions { Self = self }, seed: 1);
    }

    private static RoutingEffect<string> Next(Router<string> router)
    {
        Assert.True(router.TryNextEffect(out var effect));
        return effect;
    }
}
