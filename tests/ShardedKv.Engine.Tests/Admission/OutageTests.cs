using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Tests.Admission;

/// <summary>Group 1 never answers, and what waits for it must hold nothing that groups 2 to 4 need.</summary>
public sealed class OutageTests
{
    private static readonly RouterOptions OneAtOnce = new()
    {
        ScansMax = 1,
        Lanes = new() { RequestsMax = 1, RewritesMin = 1 },
    };

    private static readonly byte[] Value = [1];

    [Theory, InlineData(1, 1L << 30), InlineData(1_000, 1)]
    public void Listings_of_a_lost_group_delay_no_listing_of_another(int scansMax, long collectedBytesMax)
    {
        var bench = new OutageBench(
            new() { ScansMax = scansMax, Lanes = new() { CollectedBytesMax = collectedBytesMax } });
        for (var stuck = 0; stuck < 5; stuck++)
        {
            bench.Offer($"stuck {stuck}", new Scan(KeyRange.Prefix(bench.KeyIn(1))));
            bench.Offer($"all {stuck}", new Scan(KeyRange.All));
        }

        bench.Offer("other", new Scan(KeyRange.Prefix(bench.KeyIn(2))));

        Assert.True(bench.HasSent("other"));
        Assert.False(bench.HasSent("stuck 4"));
    }

    [Fact]
    public void Listings_of_all_groups_give_way_to_a_read_of_the_groups_that_answer()
    {
        var bench = new OutageBench(OneAtOnce);
        bench.Offer("stuck", new Get(bench.KeyIn(1)));
        bench.Offer("running", new GetMany([bench.KeyIn(1), bench.KeyIn(2)]) { NeedsNoSnapshot = true });
        bench.Reply("running", new ManyAnswered([new NotFound()]));
        bench.Offer("queued", new Scan(KeyRange.All));
        bench.Offer("other", new GetMany([bench.KeyIn(2), bench.KeyIn(3)]));
        Assert.False(bench.HasSent("other"));

        bench.PassAttempt();

        Assert.True(bench.HasSent("other"));
        Assert.False(bench.HasSent("queued"));
        Assert.Empty(bench.Answers);
    }

    [Fact]
    public void A_write_of_several_groups_leaves_the_lane_of_its_first_key()
    {
        var bench = new OutageBench(OneAtOnce);
        var many = new PutMany([new Put(bench.KeyIn(2), Value), new Put(bench.KeyIn(1), Value)]);
        bench.Offer("running", many);
        bench.Offer("read", new Get(bench.KeyIn(2)));
        bench.Reply("read", new NotFound());
        bench.Offer("queued", many);
        bench.Offer("other", new Put(bench.KeyIn(2), Value));
        Assert.False(bench.HasSent("other"));

        bench.PassAttempt();

        Assert.True(bench.HasSent("other"));
    }

    [Fact]
    public void A_transaction_locks_no_key_until_a_probe_finds_its_silent_group_again()
    {
        var bench = Silenced(new());
        var transfer = new Transaction([], [new Put(bench.KeyIn(2), Value), new Put(bench.KeyIn(1), Value)], []);

        bench.Offer("transfer", transfer);

        Assert.False(bench.HasSent("transfer"));
        Assert.Equal(1, Assert.Single(bench.Sent, attempt => attempt.Client is null).Group);
        bench.Reply(null, new Watched([], SessionToken.Empty));
        Assert.True(bench.HasSent("transfer"));
    }

    [Fact]
    public void Requests_for_a_silent_group_leave_half_of_the_places_to_the_others()
    {
        var bench = Silenced(OneAtOnce with { RequestsMax = 20 });
        for (var stuck = 0; stuck < 30; stuck++)
        {
            bench.Offer($"stuck {stuck}", new Put(bench.KeyIn(1), Value));
        }

        bench.Offer("other", new Put(bench.KeyIn(2), Value));

        Assert.True(bench.HasSent("other"));
        Assert.DoesNotContain("stuck 5", bench.Answers);
        Assert.Contains("g1", Assert.IsType<Unavailable>(bench.Answers["stuck 10"]).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Requests_that_filled_the_node_before_their_group_fell_silent_are_shed()
    {
        var bench = new OutageBench(OneAtOnce with { RequestsMax = 20 });
        for (var stuck = 0; stuck < 20; stuck++)
        {
            bench.Offer($"stuck {stuck}", new Put(bench.KeyIn(1), Value));
        }

        bench.PassAttempt();
        bench.Offer("other", new Put(bench.KeyIn(2), Value));

        Assert.True(bench.HasSent("other"));
        Assert.Equal(19, bench.Answers.Values.OfType<Busy>().Count());
    }

    [Fact]
    public void Requests_for_a_silent_group_leave_most_of_the_memory_to_the_others()
    {
        var bench = Silenced(new() { Memory = new Memory(new MemoryShares(1 << 20)) });
        for (var stuck = 0; stuck < 200; stuck++)
        {
            bench.Offer($"stuck {stuck}", new Put(bench.KeyIn(1), new byte[10_000]));
        }

        bench.Offer("other", new Put(bench.KeyIn(2), new byte[100_000]));

        Assert.True(bench.HasSent("other"));
    }

    [Fact]
    public void An_eventual_read_does_not_wait_behind_the_reads_that_need_the_leader()
    {
        var bench = Silenced(OneAtOnce);

        bench.Offer("eventual", new Get(bench.KeyIn(1)) { Tier = ReadTier.Eventual });

        Assert.True(bench.HasSent("eventual"));
    }

    private static OutageBench Silenced(RouterOptions options)
    {
        var bench = new OutageBench(options);
        bench.Offer("first", new Get(bench.KeyIn(1)));
        bench.Reply("first", new NotLeader(null));
        bench.PassAttempt();
        return bench;
    }

    private sealed class Memory(MemoryShares shares) : IClientMemory
    {
        public bool IsCrowded => shares.IsCrowded;

        public bool TryTake(MemoryUse use, long bytes) => shares.TryTake(use, bytes);

        public void Take(MemoryUse use, long bytes) => shares.Take(use, bytes);

        public void Release(MemoryUse use, long bytes) => shares.Release(use, bytes, default);
    }
}
