using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Tests.Admission;

/// <summary>Overload refuses no renewal, release or cut, and these have a limit of their own.</summary>
public sealed class UrgentRequestTests
{
    private static readonly LockHolder Holder = LockHolder.FromText("h");

    [Theory, InlineData(2, 100), InlineData(100, 2)]
    public void A_full_router_or_session_refuses_a_put_and_sends_what_is_urgent(int requestsMax, int sessionSpanMax)
    {
        var bench = new OutageBench(new() { RequestsMax = requestsMax, SessionSpanMax = sessionSpanMax });
        var key = bench.KeyIn(1);
        Array.ForEach(["first", "second", "third"], client => bench.Offer(client, new Put(key, new byte[1])));

        bench.Offer("renewal", Renewal(key));
        bench.Offer("release", new ReleaseLock(key, Holder));
        bench.Offer("cut", new TakeCut(Guid.NewGuid()));

        Assert.Equal(["third"], bench.Answers.Keys);
        Assert.IsType<Busy>(bench.Answers["third"]);
        Assert.All(["renewal", "release", "cut"], client => Assert.True(bench.HasSent(client)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Renewals_have_bounded_memory_of_which_a_silent_group_gets_half(bool isSilent)
    {
        const long bytesMax = 20_000;
        var bench = new OutageBench(new RouterOptions { Lanes = new() { UrgentBytesMax = bytesMax } });
        bench.Offer("first", new Get(bench.KeyIn(isSilent ? 1 : 3)));
        bench.PassAttempt();
        for (var renewal = 0; renewal < 100; renewal++)
        {
            bench.Offer($"flood {renewal}", Renewal(bench.KeyIn(1)), new() { Sender = new() });
        }

        bench.Offer("other", Renewal(bench.KeyIn(2)));

        Assert.InRange(bench.Gate.UrgentBytes, bytesMax / 2, bytesMax);
        Assert.Equal(isSilent, bench.HasSent("other"));
    }

    [Fact]
    public void A_crowded_node_lets_a_few_renewals_over_HTTP_wait_for_a_silent_group()
    {
        var bench = new OutageBench(new() { RequestsMax = 2 });
        bench.Offer("first", new Get(bench.KeyIn(1)));
        bench.PassAttempt();
        string[] clients = [.. Enumerable.Range(0, 20).Select(number => $"renewal {number}")];

        Array.ForEach(clients, client => bench.Offer(client, Renewal(bench.KeyIn(1)), new() { IsCharged = true }));

        Assert.InRange(clients.Count(client => !bench.Answers.ContainsKey(client)), 4, 8);
    }

    [Fact]
    public void A_leader_whose_queue_is_full_takes_a_quarter_more_of_renewals()
    {
        var (queue, key, tags) = (new PendingProposals(new DriverOptions { ProposalsMax = 8 }), Key.FromText("k"), 0);

        Assert.Equal(8, Taken(new Put(key, new byte[1])));
        Assert.Equal(2, Taken(Renewal(key)));

        int Taken(KvRequest write) => Enumerable.Range(0, 20).Count(_ => queue.TryAdd(
            new(++tags), CommandCodec.Encode(new Command(new(new(Guid.NewGuid()), new(1), 1, 0), write)), false));
    }

    private static RenewLock Renewal(Key name) => new(name, Holder, TimeSpan.FromSeconds(10));
}
