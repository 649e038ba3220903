using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>A router with one shard, one group on n1 and n2, and a clock that moves when told.</summary>
internal sealed class RoutingBench(RouterOptions options, NodeName? local = null)
{
    private long _now;
    private byte _sessions;

    public RoutingBench()
        : this(new RouterOptions())
    {
    }

    public Router<string> Router => field ??= new Router<string>(options, () => new SessionId(new Guid(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, ++_sessions)), local);

    public MonotonicTime Now => new(_now);

    /// <summary>Of the one shard.</summary>
    public LogTime ShardTime => new(1_000_000 + _now);

    public void Configure(int featureLevel = FeatureLevels.Known, int shards = 1, int groups = 1)
    {
        GroupId[] all = [.. Enumerable.Range(1, groups).Select(group => new GroupId(group))];
        var configuration = new Configuration(
            new ConfigNumber(1), 1, InitialPlan.Spread(shards, [.. all]));
        var placements = all.ToImmutableSortedDictionary(group => group, group => new Placement(
            group, 1, [new(new(1), new NodeName("n1"), default), new(new(2), new NodeName("n2"), default)]));
        var limits = new StoreLimits { Hashing = groups > 1 ? KeyHashing.Tag : KeyHashing.WholeKey };
        Router.Configure(
            new MetaState(
                default, limits, 1, 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty, [configuration],
                placements, 1, "test", 2, 3)
            {
                FeatureLevel = featureLevel,
            },
            Now);
    }

    /// <summary>The shard has answered a write of another client, and so told its time.</summary>
    public RoutingBench KnowsTime()
    {
        Reply(AcceptOne("earlier", PutOf("0") with { Id = RequestId.FromText("earlier") }, TimeSpan.FromSeconds(1)), new Done(new Revision(1)) { ShardTime = ShardTime });
        Assert.Equal("earlier", Assert.Single(Effects()).Request.Client);
        return this;
    }

    public void Accept(string client, KvRequest request, TimeSpan deadline) => Router.Accept(client, request, deadline, Now);

    public RoutingEffect<string> AcceptOne(string client, KvRequest request, TimeSpan deadline)
    {
        Effects();
        Accept(client, request, deadline);
        return Assert.Single(Effects());
    }

    public void Reply(RoutingEffect<string> sent, KvReply reply) => Router.Replied(sent.Request.Correlation, reply, Now);

    public void Pass(TimeSpan time)
    {
        _now += (long)time.TotalMilliseconds;
        Router.Tick(Now);
    }

    public List<RoutingEffect<string>> Effects()
    {
        var effects = new List<RoutingEffect<string>>();
        while (Router.TryNextEffect(out var effect))
        {
            effects.Add(effect);
        }

        return effects;
    }

    public static Put PutOf(string value) => new(Key.FromText("k"), System.Text.Encoding.UTF8.GetBytes(value));

    public static Command CommandOf(RoutingEffect<string> effect) => CommandCodec.Decode(effect.Request.Bytes);

    public static (long Sequence, long LowWater) StampOf(RoutingEffect<string> effect) =>
        (CommandOf(effect).Stamp.Sequence, CommandOf(effect).Stamp.LowWater);
}
