using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

/// <summary>One of four groups on five real nodes has lost its majority.</summary>
[Trait("Category", "Long")]
public sealed class LostGroupTests
{
    private const int Actors = 200;
    private const int Listings = 100;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Nothing that waits for the lost group ends by itself, so whatever it holds stays held.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromMinutes(30);

    [Fact]
    public async Task The_other_groups_are_answered_while_everything_for_the_lost_one_waits()
    {
        await using var cluster = await KvTestCluster.StartAsync(5, options =>
        {
            (options.Groups, options.Shards) = (4, 16);
            options.Config = $"{NodeSpec.Plugins}akka.persistence.sharded-kv.timeout = {Forever.TotalSeconds}s";
        });
        var lost = new LostGroup((await cluster[0].Extension.MetaAsync())!);
        var (system, store) = (cluster[lost.Left[0]].System, cluster[lost.Left[0]].Store);
        Assert.All(await AddToEachAsync(areLost: true), sum => Assert.Equal(1, sum));
        Assert.All(await AddToEachAsync(areLost: false), sum => Assert.Equal(1, sum));

        cluster.Partition(lost.Left, lost.Away);
        var stuckActors = AddToEachAsync(areLost: true);
        Task<KvReply>[] stuck =
        [
            .. ListEach(areLost: true),
            .. Enumerable.Range(0, Listings).Select(_ => store.AskAsync(new Scan(KeyRange.All), Forever)),
        ];

        Assert.All(await AddToEachAsync(areLost: false).WaitAsync(Patience), sum => Assert.Equal(2, sum));
        Assert.All(await Task.WhenAll(ListEach(areLost: false)).WaitAsync(Patience), AssertAnswered);
        Assert.IsType<ManyAnswered>(await store
            .AskAsync(new GetMany([.. lost.Prefixes(false).Take(20).Select(Key.FromText)]), Forever)
            .WaitAsync(Patience));
        Assert.False(stuckActors.IsCompleted);
        Assert.DoesNotContain(stuck, listing => listing.IsCompleted);

        cluster.Heal();
        Assert.All(await stuckActors.WaitAsync(Patience), sum => Assert.Equal(2, sum));
        Assert.All(await Task.WhenAll(stuck).WaitAsync(Patience), AssertAnswered);

        static void AssertAnswered(KvReply reply) => Assert.IsType<Scanned>(reply);

        IEnumerable<Task<KvReply>> ListEach(bool areLost) => lost.Prefixes(areLost).Take(Listings)
            .Select(prefix => store.AskAsync(new Scan(KeyRange.Prefix(Key.FromText(prefix))), Forever));

        Task<int[]> AddToEachAsync(bool areLost) => Task.WhenAll(Enumerable.Range(0, int.MaxValue)
            .Select(number => $"counter-{number}")
            .Where(id => lost.Holds(ShardedKvPersistence.Get(system).KeyOf(id)) == areLost)
            .Take(Actors)
            .Select(id => system.ActorOf(Props.Create(() => new Counter(id))).Ask<int>(1, Forever)));
    }

    /// <summary>Recovers, adds one number, answers with the sum and stops.</summary>
    private sealed class Counter : ReceivePersistentActor
    {
        private int _sum;

        public Counter(string id)
        {
            PersistenceId = id;
            Recover<int>(number => _sum += number);
            Command<int>(number => Persist(number, stored =>
            {
                Sender.Tell(_sum + stored);
                Context.Stop(Self);
            }));
        }

        public override string PersistenceId { get; }
    }
}
