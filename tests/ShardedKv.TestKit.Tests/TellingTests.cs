using Akka.Actor;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>What an actor can rely on when it tells a region requests without waiting for the replies.</summary>
public sealed class TellingTests(SharedCluster shared)
    : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 60s"), IClassFixture<SharedCluster>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(50);

    private readonly Key _key = Key.FromText($"{Guid.NewGuid()}");

    public static TheoryData<string> Regions => ["node", "double", "reordering double"];

    [Theory, MemberData(nameof(Regions))]
    public async Task A_get_sees_the_put_before_it_and_not_the_one_after_it(string kind)
    {
        var region = RegionOf(kind);
        for (byte number = 0; number < 30; number++)
        {
            region.Tell(new Put(_key, new[] { number }), TestActor);
            region.Tell(new Get(_key), TestActor);
        }

        for (byte number = 0; number < 30; number++)
        {
            var done = await ExpectMsgAsync<Done>();
            await ExpectMsgAsync(new Found(new[] { number }, done.Revision));
        }
    }

    [Theory, MemberData(nameof(Regions))]
    public async Task Tags_match_replies_to_requests_also_for_failures(string kind)
    {
        var region = RegionOf(kind);
        for (var number = 1; number <= 50; number++)
        {
            region.Tell(new TaggedRequest(new Increment(Key.FromText($"{_key}/{number}"), number), number), TestActor);
        }

        var replies = await TaggedRepliesAsync(50);
        region.Tell(new TaggedRequest(new Batch([]), "empty"), TestActor);

        Assert.Equal(50, replies.DistinctBy(reply => reply.Tag).Count());
        Assert.All(replies, reply => Assert.Equal((int)reply.Tag, Assert.IsType<Counted>(reply.Reply).Value));
        await ExpectMsgAsync<TaggedReply>(reply => reply is { Reply: Rejected, Tag: "empty" });
    }

    [Fact]
    public async Task Writes_stay_in_order_when_their_leader_is_killed()
    {
        const int Count = 3_000;
        await using var cluster = await KvTestCluster.StartAsync(nodes: 3);
        var leader = await cluster.LeaderOfAsync(_key);
        var region = (leader == cluster[0] ? cluster[1] : cluster[0]).Region;
        Task killed = Task.CompletedTask;
        for (var number = 1; number <= Count; number++)
        {
            region.Tell(new TaggedRequest(new Increment(_key), number) { Deadline = Patience }, TestActor);
            if (number == Count / 2)
            {
                await ExpectMsgAsync<TaggedReply>();
                killed = leader.KillAsync();
            }
        }

        var replies = await TaggedRepliesAsync(Count - 1);

        await killed;
        Assert.All(replies, reply => Assert.Equal((int)reply.Tag, Assert.IsType<Counted>(reply.Reply).Value));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_double_lets_concurrent_calls_overtake_each_other_only_on_request(bool reorders)
    {
        var store = new KvTestRegion { Reorders = reorders };

        // A pause between the two calls can hide the reordering once, but not twenty times.
        var wasOvertaken = false;
        for (var attempt = 0; attempt < 20 && !wasOvertaken; attempt++)
        {
            var key = Key.FromText($"{attempt}");
            var replies = await Task.WhenAll(store.AskAsync(new Increment(key)), store.AskAsync(new Get(key)));
            wasOvertaken = replies[1] is NotFound;
        }

        Assert.Equal(reorders, wasOvertaken);
    }

    private IActorRef RegionOf(string kind) =>
        kind == "node" ? shared.Cluster[0].Region : new KvTestRegion { Reorders = kind != "double" }.ActorIn(Sys);

    private async Task<List<TaggedReply>> TaggedRepliesAsync(int count)
    {
        List<TaggedReply> replies = [];
        while (replies.Count < count)
        {
            replies.Add(await ExpectMsgAsync<TaggedReply>());
        }

        return replies;
    }
}
