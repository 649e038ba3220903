using System.Text;
using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Regions;

/// <summary>Gets that are answered on the caller's thread.</summary>
public sealed class DirectReadTests
{
#if DEBUG
    // Without optimization, each call of an async method allocates its state machine.
    private const int TypedGetBytesMax = 700;
#else
    private const int TypedGetBytesMax = 500;
#endif

    private static readonly Key Name = Key.FromText("name");
    private static readonly Put Write = new(Name, "dave"u8.ToArray());

    [Theory]
    [InlineData("store.memtable-age = 1h"), InlineData("store.memtable-age = 10ms")]
    public async Task A_sole_voter_answers_at_once_from_its_memtable_or_cache(string settings)
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1, settings);
        var done = Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, Write));
        await Task.Delay(200);

        var found = Assert.IsType<Found>(await DirectAsync(cluster[0], new Get(Name)));

        Assert.Equal(new Found(Write.Value, done.Revision), found);
        Assert.Equal(done.Mark, found.Mark);
        Assert.IsType<NotFound>(await DirectAsync(cluster[0], new Get(Key.FromText("absent"))));
    }

    [Fact]
    public async Task A_get_sees_every_put_that_was_answered_before_it()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1, "store.memtable-bytes-max = 64KiB");
        var store = cluster[0].Store;

        await Task.WhenAll(Enumerable.Range(0, 8).Select(writer => Task.Run(async () =>
        {
            var key = Key.FromText($"key {writer}");
            for (var count = 0; count < 200; count++)
            {
                var value = Encoding.ASCII.GetBytes($"{count}".PadLeft(500));
                var done = Assert.IsType<Done>(await store.AskAsync(new Put(key, value), TestCluster.Patience));
                Assert.Equal(new Found(value, done.Revision), await store.AskAsync(new Get(key), TestCluster.Patience));
            }
        })));
    }

    [Fact]
    public async Task A_leader_with_followers_answers_at_once_only_under_a_lease_or_at_a_weaker_tier()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1, "raft.lease-clock-drift-percent-max = 5");
        await cluster.AskUntilDoneAsync(0, Write);
        await TestCluster.UntilAsync(() => Task.FromResult(cluster[0].Placement.Find(Name)?.Leader is not null));
        var leader = int.Parse(cluster[0].Placement.Find(Name)!.Leader!.Node.Value[1..]) - 1;
        Assert.IsType<Found>(await DirectAsync(cluster[leader], new Get(Name) { Tier = ReadTier.Lease }));
        Assert.IsType<Found>(await DirectAsync(cluster[leader], new Get(Name) { Tier = ReadTier.Eventual }));

        cluster.CutOff(leader);
        Assert.IsType<Unavailable>(await cluster[leader].Store.AskAsync(new Get(Name), TimeSpan.FromMilliseconds(200)));
        await cluster.AskUntilDoneAsync((leader + 1) % 3, new Delete(Name));

        var late = await cluster[leader].Store.AskAsync(new Get(Name) { Tier = ReadTier.Lease }, TimeSpan.FromMilliseconds(200));
        Assert.IsType<Unavailable>(late);
    }

    [Fact]
    public async Task Expiry_large_values_and_a_stopped_node_are_as_on_the_usual_way()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        var (node, large) = (cluster[0], new Put(Key.FromText("large"), new byte[100_000]));
        await cluster.AskUntilDoneAsync(0, large);
        await cluster.AskUntilDoneAsync(0, Write with { ExpiresAfter = TimeSpan.FromHours(1) });

        Assert.Equal(100_000, Assert.IsType<Found>(await node.Store.AskAsync(new Get(large.Key))).Value.Length);
        var left = Assert.IsType<Found>(await DirectAsync(node, new Get(Name))).ExpiresIn!.Value;
        Assert.InRange(left, TimeSpan.FromMinutes(58), TimeSpan.FromHours(1));

        await cluster.AskUntilDoneAsync(0, new Expire(Name, TimeSpan.FromMilliseconds(50)));
        await TestCluster.UntilAsync(async () => await node.Store.AskAsync(new Get(Name)) is NotFound);

        await node.StopAsync();
        Assert.IsType<Unavailable>(await node.Store.AskAsync(new Get(Name) { Tier = ReadTier.Eventual }));
    }

    [Fact]
    public async Task An_Ask_is_answered_before_it_returns_and_an_actors_get_is_left_to_the_region()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        var done = Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, Write));
        await DirectAsync(cluster[0], new Get(Name));
        using var inbox = Inbox.Create(cluster.System(0));
        var timed = new RegionRequest(new Get(Name), TestCluster.Patience);

        // The actor would answer a few of these that quickly, but not a hundred in a row.
        await TestCluster.UntilAsync(() => Task.FromResult(Enumerable.Range(0, 100).All(number => cluster[0].Region
            .Ask<KvReply>(number % 2 == 0 ? timed : timed.Request, TestCluster.Patience).IsCompleted)));

        Assert.Equal(new Found(Write.Value, done.Revision), await cluster.AskAsync(0, new Get(Name)));
        Assert.False(cluster[0].Partitions.Direct.TryAnswerAsk(new Get(Name), inbox.Receiver));
    }

    [Fact]
    public async Task An_actors_get_does_not_overtake_its_put()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        await cluster.AskUntilDoneAsync(0, Write);
        await DirectAsync(cluster[0], new Get(Name));
        using var inbox = Inbox.Create(cluster.System(0));

        cluster[0].Region.Tell(new Put(Name, "erin"u8.ToArray()), inbox.Receiver);
        cluster[0].Region.Tell(new Get(Name), inbox.Receiver);

        var done = Assert.IsType<Done>(await inbox.ReceiveAsync(TestCluster.Patience));
        Assert.Equal(new Found("erin"u8.ToArray(), done.Revision), await inbox.ReceiveAsync(TestCluster.Patience));
    }

    /// <param name="rowBytes">A memtable lends its rows. The row cache overwrites its own, so it copies them.</param>
    [Theory]
    [InlineData("store.memtable-age = 1h", 0), InlineData("store.memtable-age = 10ms", 300)]
    public async Task A_typed_get_allocates_only_its_reply_its_task_its_value_and_a_cached_row(
        string settings, int rowBytes)
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1, settings);
        var (store, value) = (cluster[0].Store, Enumerable.Range(0, 256).Select(number => (byte)number).ToArray());
        await cluster.AskUntilDoneAsync(0, new Put(Name, value));
        await DirectAsync(cluster[0], new Get(Name));

        // Some gets are sampled or give their thread back, and those allocate more.
        var least = long.MaxValue;
        for (var count = 0; count < 20_000; count++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var reading = store.GetAsync<byte[]>("name");
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            least = reading.IsCompleted && allocated > value.Length ? Math.Min(least, allocated) : least;
            var read = await reading;
            Assert.True(value.AsSpan().SequenceEqual(read));

            // The array is the caller's own.
            read![0]++;
        }

        Assert.InRange(least, value.Length, TypedGetBytesMax + rowBytes);
    }

    [Theory]
    [InlineData("request"), InlineData("typed"), InlineData("ask")]
    public async Task A_loop_that_polls_a_key_gives_its_thread_back(string call)
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        await cluster.AskUntilDoneAsync(0, new Delete(Name));
        await DirectAsync(cluster[0], new Get(Name));

        // Without a pause in the loop, the line after this one would never be reached.
        var polling = PollAsync();
        await cluster.AskUntilDoneAsync(0, Write);

        await polling.WaitAsync(TestCluster.Patience);

        async Task PollAsync()
        {
            while (!await IsFoundAsync())
            {
            }
        }

        async Task<bool> IsFoundAsync() => call switch
        {
            "ask" => await cluster.AskAsync(0, new Get(Name)) is Found,
            "typed" => await cluster[0].Store.GetAsync<string>("name") is not null,
            _ => await cluster[0].Store.AskAsync(new Get(Name)) is Found,
        };
    }

    /// <summary>Asks until the way that has no actors answers.</summary>
    private static async Task<KvReply> DirectAsync(ShardedKvExtension node, Get get)
    {
        KvReply? reply = null;
        await TestCluster.UntilAsync(async () =>
        {
            await node.Store.AskAsync(get, TestCluster.Patience);
            return (reply = node.Partitions.Direct.TryRead(get, default)) is not null;
        });
        return reply!;
    }
}
