using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.DistributedData;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Actors;

namespace ShardedKv.Cluster.Tests;

/// <summary>Members whose shard regions cannot start yet.</summary>
public sealed class RegionStartTests
{
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(""), InlineData("node")]
    public async Task A_member_that_waits_for_the_store_does_not_stall_the_coordinator(string role)
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka
            .WithShardRegionNearStore<WhereActor>(
                "where",
                (_, _, _) => _ => Props.Create<WhereActor>(),
                WhereActor.Messages,
                options => options.Role = role));
        var waiting = ActorSystem.Create("shop", ConfigurationFactory.ParseString("""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster, cluster.roles = [node] }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """).WithFallback(ClusterSharding.DefaultConfig()).WithFallback(DistributedData.DefaultConfig()));
        var member = Akka.Cluster.Cluster.Get(waiting);
        try
        {
            // It looks for the store in its own actor system, which has no node.
            var nowhere = $"{member.SelfAddress.Host}:{member.SelfAddress.Port}";
            ShardedKvClientNode.Get(waiting, new ShardedKvClientOptions { Nodes = [nowhere] });
            KvSharding.Start(
                waiting, "where", _ => Props.Create<WhereActor>(), WhereActor.Messages, new() { Role = role });
            await member.JoinAsync(node.Cluster.SelfAddress).WaitAsync(TestMember.Patience);
            await TestMember.UntilAsync(() =>
                Task.FromResult(node.Cluster.State.Members.Count(other => other.Status == MemberStatus.Up) == 2));

            var place = await node.Actor<WhereActor>().Ask<string>("17", TestMember.Patience);

            Assert.Equal($"{node.Cluster.SelfAddress}", place);
            Assert.Empty(ClusterSharding.Get(waiting).ShardTypeNames);
        }
        finally
        {
            await waiting.Terminate();
        }
    }

    [Fact]
    public async Task A_region_that_remembers_its_entities_in_a_journal_starts_when_the_journal_serves()
    {
        var hocon = $$"""
            akka.cluster.sharding.updating-state-timeout = 10m
            akka.cluster.sharding { remember-entities = on, remember-entities-store = eventsourced }
            akka.persistence.journal { plugin = akka.persistence.journal.inmem }
            akka.persistence.journal.inmem.class = "{{typeof(StartingJournal).AssemblyQualifiedName}}"
            akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.inmem
            """;
        await using var node = await TestMember.StartNodeAsync(akka => akka
            .AddHocon(hocon, HoconAddMode.Prepend)
            .WithShardRegionNearStore<WhereActor>("where", _ => Props.Create<WhereActor>(), WhereActor.Messages));
        var sharding = ClusterSharding.Get(node.System);
        var place = node.Actor<WhereActor>().Ask<string>("17", 2 * TestMember.Patience);

        await TestMember.UntilAsync(() =>
            Task.FromResult(StartingJournal.Checks > 1 || !sharding.ShardTypeNames.IsEmpty));
        Assert.Empty(sharding.ShardTypeNames);
        StartingJournal.Serve();

        Assert.Equal($"{node.Cluster.SelfAddress}", await place);
    }

    /// <summary>Says that it is unhealthy until the one test that uses it lets it serve.</summary>
    public sealed class StartingJournal : MemoryJournal
    {
        private static int _checks;
        private static volatile bool _serves;

        public static int Checks => Volatile.Read(ref _checks);

        public static void Serve() => _serves = true;

        public override Task<PersistenceHealthCheckResult> CheckHealthAsync(
            CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref _checks);
            return Task.FromResult(new PersistenceHealthCheckResult(
                _serves ? PersistenceHealthStatus.Healthy : PersistenceHealthStatus.Unhealthy));
        }
    }
}
