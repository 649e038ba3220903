using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Three groups have voters on n1 and n2, and read-only replicas on r. The first has the only shard.</summary>
public sealed class ReadOnlyNodeRoutingTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);
    private static readonly NodeName N1 = new("n1");
    private static readonly NodeName N2 = new("n2");
    private static readonly NodeName R = new("r");
    private static readonly Key K = Key.FromText("k");
    private static readonly Get Eventual = new(K) { Tier = ReadTier.Eventual };
    private static readonly Get Bounded = new(K) { Tier = ReadTier.Bounded(TimeSpan.FromMinutes(1)) };
    private static readonly Get Session = new(K) { Tier = ReadTier.Session(SessionToken.Empty) };
    private static readonly Unavailable NotConnected = new("not connected");

    [Fact]
    public void Weak_reads_stay_on_the_node_and_all_other_requests_go_to_a_voter()
    {
        var bench = At(R);
        KvRequest[] requests = [Eventual, Bounded, Session, new Get(K), RoutingBench.PutOf("v")];

        var targets = requests.Select(request => bench.AcceptOne("a", request, Deadline).Target!.Value);

        Assert.Equal([R, R, R, N1, N1], targets);
    }

    [Fact]
    public void Other_nodes_never_ask_a_read_only_replica()
    {
        var (targets, reply) = Run(At(new NodeName("client")), Eventual, _ => NotConnected);

        Assert.Equal([N1, N2], targets.Distinct());
        Assert.IsType<Unavailable>(reply);
    }

    [Fact]
    public void A_replica_that_was_still_starting_is_asked_again_while_the_voters_are_away()
    {
        var own = new Queue<KvReply>([new NotLeader(null), new NotLeader(null), new NotFound()]);

        var (targets, reply) = Run(At(R), Eventual, sent => sent.Target == R ? own.Dequeue() : NotConnected);

        Assert.Equal([R, N1, R, N2, R], targets);
        Assert.IsType<NotFound>(reply);
    }

    [Fact]
    public void A_node_that_reaches_no_voter_says_too_stale_before_the_deadline()
    {
        var (targets, reply) = Run(At(R), Bounded, sent => sent.Target == R ? new TooStale(null) : NotConnected);

        Assert.Equal([R, N1, R, N2, R, N1], targets);
        Assert.Equal(new TooStale(null), reply);
    }

    [Fact]
    public void A_session_read_that_ends_too_stale_leaves_nothing_behind_in_the_router()
    {
        var bench = At(R);

        var (_, reply) = Run(bench, Session, sent => sent.Target == R ? new TooStale(null) : NotConnected);

        Assert.Equal(new TooStale(null), reply);
        Assert.Equal(0, bench.Router.Waiting);
    }

    [Fact]
    public void A_bounded_read_that_the_own_replica_holds_until_the_deadline_is_too_stale()
    {
        var bench = At(R);
        bench.AcceptOne("a", Bounded, TimeSpan.FromMilliseconds(300));

        bench.Pass(TimeSpan.FromMilliseconds(300));

        Assert.Equal(new TooStale(null), Assert.Single(bench.Effects()).Reply);
    }

    [Fact]
    public void A_shard_is_found_in_whichever_group_serves_it_on_this_node()
    {
        List<int> groups = [];

        var (targets, reply) = Run(At(R), Eventual, sent =>
        {
            groups.Add(sent.Request.Group.Value);
            return groups[^1] == 3 ? new NotFound() : new WrongShard(new ConfigNumber(2));
        });

        Assert.Equal([R, R, R], targets);
        Assert.Equal([1, 2, 3], groups);
        Assert.IsType<NotFound>(reply);
    }

    [Fact]
    public void A_shard_that_no_group_on_this_node_serves_is_read_from_a_voter()
    {
        var (targets, reply) = Run(
            At(R), Session, sent => sent.Target == R ? new WrongShard(new ConfigNumber(2)) : new NotFound());

        Assert.Equal([R, R, R, N1], targets);
        Assert.IsType<NotFound>(reply);
    }

    [Fact]
    public void A_node_that_refuses_writes_still_passes_on_what_only_reads()
    {
        var bench = At(R, new RouterOptions { RefusesWrites = true });
        var put = RoutingBench.PutOf("v");
        KvRequest[] writes =
        [
            put, new Batch([new Get(K), put]), new Transaction([], [], [new Delete(K)]), new PutMany([put]),
            new AcquireLock(K, LockHolder.New(), Deadline), new DeleteRange(KeyRange.Prefix("k")),
        ];
        KvRequest[] reads =
        [
            new Get(K), new GetLock(K), new Batch([new Get(K)]),
            new Transaction([new Compare(K, new IfPresent())], [], []),
        ];

        Assert.All(writes, write => Assert.True(Offer(write) is ReadOnly { NodeRefusesWrites: true }));
        Assert.Empty(bench.Effects());
        Assert.All(reads, read => Assert.Null(Offer(read)));
        Assert.Equal(new Unavailable("no lease"), Offer(put, "no lease"));

        KvReply? Offer(KvRequest request, string? refusal = null) => bench.Router.Admission.Accept(
            "a", request, Deadline, new ArrivalFacts(refusal, null, false), bench.Now);
    }

    private static (List<NodeName> Targets, KvReply Reply) Run(
        RoutingBench bench, KvRequest request, Func<RoutingEffect<string>, KvReply> answer)
    {
        List<NodeName> targets = [];
        bench.Accept("a", request, Deadline);
        while (true)
        {
            if (!bench.Router.TryNextEffect(out var effect))
            {
                bench.Pass(TimeSpan.FromMilliseconds(10));
            }
            else if (effect.Reply is { } reply)
            {
                return (targets, reply);
            }
            else
            {
                targets.Add(effect.Target!.Value);
                bench.Reply(effect, answer(effect));
            }
        }
    }

    private static RoutingBench At(NodeName local, RouterOptions? options = null)
    {
        var placements = Enumerable.Range(1, 3).Select(number => new GroupId(number)).ToImmutableSortedDictionary(
            group => group,
            group => new Placement(group, 1, [new(new ReplicaId(1), N1, default), new(new ReplicaId(2), N2, default)])
            {
                ReadOnly = [new(new ReplicaId(3), R, default)],
            });
        var configuration = new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(1, [new GroupId(1)]));
        var meta = new MetaState(
            default, new StoreLimits(), 1, 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty, [configuration],
            placements, 1, "test", 2, 3);
        var bench = new RoutingBench(options ?? new RouterOptions(), local);
        bench.Router.Configure(meta with { FeatureLevel = FeatureLevels.Known }, bench.Now);
        return bench;
    }
}
