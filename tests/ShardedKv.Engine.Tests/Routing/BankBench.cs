using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Some regions and a group of several shards. What they send each other arrives one by one, in any order, and only when it is told to.</summary>
internal sealed class BankBench
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    private readonly List<Router<string>> _regions = [];
    private readonly List<(Router<string> Region, PendingRequest<string> Request)> _sent = [];
    private readonly Dictionary<string, KvReply> _answers = [];
    private readonly HashSet<PendingRequest<string>> _answered = [];
    private readonly SenderOrder<string> _order = new();
    private readonly Dictionary<string, OrderedRequest<string>> _turns = [];
    private readonly Random _random;
    private MetaState _meta;
    private long _time;

    /// <param name="isOneGroup">Otherwise the regions take each shard for one of another group, so a transaction
    /// prepares all but its last.</param>
    public BankBench(
        int seed = 0, int regions = 1, int shards = 8, StoreLimits? limits = null, int level = FeatureLevels.Known,
        bool isOneGroup = false)
    {
        _random = new Random(seed);
        Group = GroupUnderTest.Serving(limits, shards);
        var configuration = GroupUnderTest.Configuration(1, shards, isOneGroup ? 1 : shards);
        var placements = configuration.Shards.Select(shard => shard.Group).Distinct().ToImmutableSortedDictionary(
            group => group, group => new Placement(group, 1, [new(new(group.Value), new NodeName("n1"), default)]));
        _meta = new MetaState(
            new ClusterId(new Guid(1, 0, 0, new byte[8])), limits ?? new StoreLimits(), shards, 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
            [configuration], placements, 1, "test", shards + 1, shards + 2)
        {
            FeatureLevel = level,
        };
        for (var i = 0; i < regions; i++)
        {
            _regions.Add(NewRegion());
        }
    }

    public GroupUnderTest Group { get; }

    /// <summary>What it is true of does not arrive.</summary>
    public Func<KvRequest, bool> IsLost { get; set; } = _ => false;

    /// <summary>Requests that it is true of stay on their way, and others pass them.</summary>
    public Func<KvRequest, bool> IsDelayed { get; set; } = _ => false;

    /// <summary>Such a read is refused, as if an older update had claimed its key.</summary>
    public Func<KvRequest, bool> IsClaimed { get; init; } = _ => false;

    /// <summary>The requests that are on their way to the group.</summary>
    public IEnumerable<KvRequest> UnderWay => _sent.Select(sent => sent.Request.Request);

    /// <summary>How many keys transactions have locked.</summary>
    public int LockedKeys => Group.Store.Snapshot().Scan(StoreKeys.ShardsDataFirst, StoreKeys.End)
        .Count(row => row.Key.Span[StoreKeys.ShardPrefixBytes] == StoreKeys.LockKind);

    /// <summary>Keys of different shards in the order in which a transaction visits them; the last decides.</summary>
    public static Key[] KeysInLockOrder(int count)
    {
        var configuration = GroupUnderTest.Configuration(1, 8);
        return [.. KeysOfShards(count).OrderBy(key => configuration.Find(key.RoutingKey)!.Shard)];
    }

    /// <summary>Another key of the same shard.</summary>
    public static Key NeighborOf(Key key)
    {
        var configuration = GroupUnderTest.Configuration(1, 8);
        return Enumerable.Range(0, 1000).Select(i => Key.FromText($"neighbor{i}"))
            .First(other => configuration.Find(other.RoutingKey) == configuration.Find(key.RoutingKey));
    }

    /// <summary>Keys of so many different shards.</summary>
    public static Key[] KeysOfShards(int count, int shards = 8)
    {
        var configuration = GroupUnderTest.Configuration(1, shards);
        return [.. Enumerable.Range(0, 1000).Select(i => Key.FromText($"account{i}")).DistinctBy(key => configuration.Find(key.RoutingKey)!.Shard).Take(count)];
    }

    /// <summary>The values in an answer about several keys; empty where there is none.</summary>
    public static List<string> Texts(KvReply reply) =>
    [
        .. (reply switch { TransactionDone done => done.Replies, ManyAnswered many => many.Replies, _ => Assert.IsType<BatchDone>(reply).Replies }).Select(one => one switch
        {
            Found found => Encoding.UTF8.GetString(found.Value.Span),
            Counted counted => $"{counted.Value}",
            _ => "",
        }),
    ];

    public void Ask(string client, KvRequest request, int region = 0, TimeSpan? deadline = null)
    {
        _answers.Remove(client);
        var sent = RequestCodec.Decode(RequestCodec.Encode(request));
        _regions[region].Accept(client, request is KvWrite named && sent is KvWrite write ? write with { Id = named.Id, Number = named.Number } : sent, deadline ?? Deadline, new MonotonicTime(_time));
        Collect();
    }

    /// <summary>Sends a request to the first region as a message of an actor.</summary>
    public void Tell(string client, KvRequest request, string sender = "actor", TimeSpan? deadline = null)
    {
        _order.Add(sender, client, request, deadline ?? Deadline, new MonotonicTime(_time));
        Collect();
    }

    /// <returns>Null: there is none yet.</returns>
    public KvReply? AnswerTo(string client) => _answers.GetValueOrDefault(client);

    /// <summary>Asks, and has everything done until the answer is there.</summary>
    public KvReply Do(KvRequest request)
    {
        Ask("one", request);
        while (AnswerTo("one") is null)
        {
            if (!Step())
            {
                Pass(10);
            }
        }

        return AnswerTo("one")!;
    }

    /// <summary>One message arrives, and its answer.</summary>
    /// <returns>False: none is under way.</returns>
    public bool Step()
    {
        int[] arriving = [.. Enumerable.Range(0, _sent.Count).Where(sent => !IsDelayed(_sent[sent].Request.Request))];
        if (arriving.Length == 0)
        {
            return false;
        }

        var place = arriving[_random.Next(arriving.Length)];
        var (region, request) = _sent[place];
        _sent.RemoveAt(place);
        if (IsLost(request.Request))
        {
            return true;
        }

        KvReply reply;
        if (request.IsWrite)
        {
            reply = (KvReply)Group.ApplyBytes(request.Bytes.ToArray())[0];
        }
        else
        {
            using var snapshot = Group.Store.Snapshot();
            var read = RequestCodec.Decode(request.Bytes);
            reply = IsClaimed(read) ? KeyLocked.Instance : Group.Machine.Read(read, snapshot, Group.Now);
        }

        region.Replied(request.Correlation, ReplyCodec.Decode(ReplyCodec.Encode(reply)), new MonotonicTime(_time));
        Collect();
        return true;
    }

    /// <summary>Everything arrives that can, without any time passing.</summary>
    public void Settle()
    {
        while (Step())
        {
        }
    }

    /// <summary>Also waits for the confirmations that no other write has taken along.</summary>
    public void SettleConfirmations()
    {
        Settle();
        Pass(ShardCaller<string>.DeferredMillisecondsMax);
        Settle();
    }

    /// <summary>Everything arrives while this much time passes.</summary>
    public void Run(int milliseconds, int step = 10)
    {
        for (Settle(); milliseconds > 0; milliseconds -= step)
        {
            Pass(step);
            Settle();
        }
    }

    /// <summary>The cluster rises to the newest feature level.</summary>
    public void RaiseLevel()
    {
        _meta = _meta with { Version = _meta.Version + 1, FeatureLevel = FeatureLevels.Known };
        _regions.ForEach(region => region.Configure(_meta, new MonotonicTime(_time)));
    }

    /// <summary>The regions measure this round trip, and the group's leader does not, as with a client node.</summary>
    public void Measure(int roundTrip) => _regions.ForEach(region => region.Links = Network.Distances.Of(roundTrip));

    /// <summary>A region is gone with all that waits for it; another is in its place. What it has sent may arrive yet.</summary>
    public void Kill(int region) => _regions[region] = NewRegion();

    /// <summary>Nobody looks at the clock meanwhile: what arrives next does so before the tick that ends what is late.</summary>
    public void Stall(long milliseconds) => _time += milliseconds;

    /// <summary>The group's leader looks after what nobody goes on with.</summary>
    public void Pass(long milliseconds)
    {
        _time += milliseconds;
        Group.Now = Group.Now.After(milliseconds);
        foreach (var region in _regions)
        {
            region.Tick(new MonotonicTime(_time));
        }

        _order.Tick(new MonotonicTime(_time));
        if (Group.Machine.FirstUnfinished <= Group.Now)
        {
            using var snapshot = Group.Store.Snapshot();
            foreach (var left in Group.Machine.FindUnfinished(snapshot, Group.Now))
            {
                _regions[0].Accept("leader", left, Deadline, new MonotonicTime(_time));
            }
        }

        Collect();
    }

    private Router<string> NewRegion()
    {
        var region = new Router<string>(new RouterOptions(), () => new SessionId(Id()), new NodeName("n1"));
        region.Configure(_meta, new MonotonicTime(_time));
        return region;
    }

    private Guid Id()
    {
        var bytes = new byte[16];
        _random.NextBytes(bytes);
        return new Guid(bytes);
    }

    private void Collect()
    {
        var now = new MonotonicTime(_time);
        CollectEffects();
        while (_order.TryNextReady(out var turn))
        {
            if (turn.Reply is { } reply)
            {
                _answers.Add(turn.Client, reply);
                continue;
            }

            _turns.Add(turn.Client, turn);
            var pending = _regions[0].AcceptAfter(turn.After, turn.Client, turn.Request, turn.TimeLeft(now), now);
            _order.Sent(turn, pending, now);
            CollectEffects();
        }
    }

    private void CollectEffects()
    {
        foreach (var region in _regions)
        {
            while (region.TryNextEffect(out var effect))
            {
                if (effect.Reply is { } reply)
                {
                    Assert.True(_answered.Add(effect.Request), $"a request is answered once, and not again with {reply}");
                    _answers[effect.Request.Client] = reply;
                    if (_turns.Remove(effect.Request.Client, out var turn))
                    {
                        _order.Answered(turn, reply, new MonotonicTime(_time));
                    }
                }
                else
                {
                    _sent.Add((region, effect.Request));
                }
            }
        }
    }
}
