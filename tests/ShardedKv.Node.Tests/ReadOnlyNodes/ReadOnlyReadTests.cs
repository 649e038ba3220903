using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Node.Tests.ReadOnlyNodes;

/// <summary>One voter, and a read-only node that refuses writes.</summary>
public sealed class ReadOnlyReadTests
{
    private static readonly Key Name = Key.FromText("name");
    private static readonly Get Eventual = new(Name) { Tier = ReadTier.Eventual };
    private static readonly Get Bounded = new(Name) { Tier = ReadTier.Bounded(TimeSpan.FromMilliseconds(200)) };

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_read_only_node_serves_its_copy_when_it_is_cut_off_and_after_a_restart()
    {
        await using var cluster = await KvTestCluster.StartAsync(2, options =>
        {
            (options.Groups, options.Shards, options.CreateSystem) = (2, 4, CreateSystem);
            options.Config = ConfigurationFactory.ParseString("sharded-kv.raft.sleep-after = 200ms");
        });
        var (voter, copy) = (cluster[0], cluster[1]);
        var large = Enumerable.Range(0, 1_200_000).Select(place => (byte)(place % 251)).ToArray();
        var session = voter.Store.WithReadTier(ReadTier.Session(SessionToken.Empty));
        await session.PutAsync("name", "dave");
        await cluster.MoveAsync(Name);
        await session.PutAsync("large", large);

        // It passes on the reads that need the leader, and refuses writes through every API.
        var continued = copy.Store.WithReadTier(ReadTier.Session(session.SessionToken!));
        Assert.Equal(large, await continued.GetAsync<byte[]>("large"));
        Assert.Equal("dave", await copy.Store.GetAsync<string>("name"));
        Assert.IsType<Found>(await copy.Store.AskAsync(Bounded));
        Assert.True(await copy.Region.Ask<KvReply>(new Delete(Name)) is ReadOnly { NodeRefusesWrites: true });
        await Assert.ThrowsAsync<LockException>(() => copy.Store.LockAsync(Name));
        await RefusesOverHttpAsync(voter, copy);
        await UntilAsync(cluster, "the copy answers on the caller's thread", () => Task.FromResult(
            copy.Store.AskAsync(Eventual) is { IsCompletedSuccessfully: true }));

        // An eventual listing shows how far the copy is in each shard.
        await UntilAsync(cluster, "the copy has applied everything", async () =>
        {
            var scan = new Scan(KeyRange.Prefix("")) { Content = ScanContent.Count };
            var own = await copy.Store.AskAsync(scan with { Tier = ReadTier.Eventual });
            return ((Scanned)own).Seen.Equals(((Scanned)await voter.Store.AskAsync(scan)).Seen);
        });
        cluster.Partition([0], [1]);
        await session.PutAsync("name", "erin");
        await ServesItsCopyAsync();

        await copy.StopAsync();
        var restart = copy.RestartAsync();
        await UntilAsync(cluster, "the copy runs", () => Task.FromResult(copy.IsRunning));
        await ServesItsCopyAsync();

        cluster.Heal();
        await restart;
        await UntilAsync(cluster, "the copy has caught up", async () =>
            await copy.Store.WithReadTier(ReadTier.Eventual).GetAsync<string>("name") == "erin");

        async Task ServesItsCopyAsync()
        {
            var view = copy.Store.WithReadTier(ReadTier.Eventual).WithTimeout(TimeSpan.FromSeconds(20));
            Assert.Equal("dave", await view.GetAsync<string>("name"));
            Assert.Equal(large, await view.GetAsync<byte[]>("large"));
            Assert.Equal(["large", "name"], await view.ScanKeysAsync("").ToListAsync());
            var many = Assert.IsType<ManyAnswered>(await view.AskAsync(new GetMany([Name, Key.FromText("absent")])));
            Assert.Equal([typeof(Found), typeof(NotFound)], many.Replies.Select(reply => reply.GetType()));

            var (newer, wait) = (ReadTier.Session(session.SessionToken!), TimeSpan.FromMilliseconds(300));
            Assert.IsType<TooStale>(await copy.Store.AskAsync(new Get(Name) { Tier = newer }, wait));
            Assert.IsType<TooStale>(await copy.Store.AskAsync(new Scan(KeyRange.Prefix("")) { Tier = newer }, wait));
            Assert.IsType<TooStale>(await copy.Store.AskAsync(Bounded, wait));
        }
    }

    private static async Task RefusesOverHttpAsync(KvTestNode voter, KvTestNode copy)
    {
        await using var voterHttp = await NodeListener.StartAsync(voter.Extension);
        await using var copyHttp = await NodeListener.StartAsync(copy.Extension);
        using var alone = new KvClient(new KvClientOptions([copyHttp.Address]));
        using var both = new KvClient(new KvClientOptions([copyHttp.Address, voterHttp.Address]));
        var put = new Put(Name, "x"u8.ToArray());
        KvRequest[] writes =
        [
            put, new PutMany([put]), new Batch([put]), new Transaction([], [put], []),
            new DeleteRange(KeyRange.Prefix("n")), new AcquireLock(Name, LockHolder.New(), TimeSpan.FromSeconds(5)),
        ];
        foreach (var write in writes)
        {
            Assert.True(Assert.IsType<ReadOnly>((await alone.AskAsync(write)).Reply).NodeRefusesWrites);
        }

        var session = both.WithReadTier(ReadTier.Session(SessionToken.Empty));
        var revision = await session.PutAsync("name", "dave");
        Assert.Equal(revision, Assert.Single(session.SessionToken!.Marks).Revision);
    }

    private static Task UntilAsync(KvTestCluster cluster, string what, Func<Task<bool>> holds) =>
        cluster.UntilAsync(new KvTestCondition(what, async _ => await holds() ? null : "not yet"));

    private static Task<ActorSystem> CreateSystem(KvTestNodeStart start)
    {
        var isCopy = start.Index == 1 ? "on" : "off";
        var own = ConfigurationFactory.ParseString($$"""
            sharded-kv.bootstrap.nodes = ["n1@n1:1"]
            sharded-kv.node { read-only = {{isCopy}}, refuse-writes = {{isCopy}} }
            """);
        var setup = (start with { Config = own.WithFallback(start.Config) }).Setup;
        return Task.FromResult(ActorSystem.Create(start.SystemName, setup));
    }
}
