using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>A region and a group that hears it at once, with what it holds until something changes.</summary>
internal sealed class WatchBench
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    private readonly MetaState _meta;
    private readonly HeldReads<Correlation> _held = new();
    private readonly Dictionary<string, KvReply> _answers = [];
    private Router<string> _router = NewRouter(firstNumber: 0);
    private long _time;
    private long _sequence;

    public WatchBench(int shards = 8)
    {
        Group = GroupUnderTest.Serving(shards: shards);
        var placement = new Placement(GroupUnderTest.Group, 1, [new(new ReplicaId(1), new NodeName("n1"), default)]);
        _meta = new MetaState(
            new ClusterId(new Guid(1, 0, 0, new byte[8])), new StoreLimits(), shards, 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
            [GroupUnderTest.Configuration(1, shards)], ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(GroupUnderTest.Group, placement), 1, "test", 2, 3);
        _router.Configure(_meta, Now);
    }

    public GroupUnderTest Group { get; set; }

    /// <summary>Clients are in the region's own process: both hold the same objects.</summary>
    public bool IsEmbedded { get; init; }

    /// <summary>Requests of the region that no replica answers.</summary>
    public Predicate<KvRequest> Loses { get; set; } = _ => false;

    public WatchTable<string> Watches => _router.Watches;

    /// <summary>How many requests the region has sent to the group.</summary>
    public int Sent { get; private set; }

    private MonotonicTime Now => new(_time);

    /// <summary>Asks and does not wait.</summary>
    public void Ask(string client, KvRequest request, TimeSpan? deadline = null)
    {
        _answers.Remove(client);
        _router.Accept(client, IsEmbedded ? request : RequestCodec.Decode(RequestCodec.Encode(request)), deadline ?? Deadline, Now);
        CarryOut();
    }

    /// <summary>The token of a watch that begins now.</summary>
    public SessionToken Begin(KeyRange range) => Assert.IsType<Watched>(Do(new Watch(range))).Next;

    public void Measure(int roundTrip) => _router.Links = Network.Distances.Of(roundTrip);

    public void Cancel(Watch watch)
    {
        Watches.Cancel(watch, Now);
        CarryOut();
    }

    public void Close()
    {
        _router.Close("the node stops");
        CarryOut();
    }

    /// <summary>The region is a new one, as after a restart of its node.</summary>
    public void Restart()
    {
        _router = NewRouter(firstNumber: Sent + 1_000_000);
        _router.Configure(_meta, Now);
        Group.Reopen();
    }

    /// <returns>What is answered without any time passing.</returns>
    public KvReply Do(KvRequest request)
    {
        Ask("one", request);
        return AnswerTo("one") ?? throw new InvalidOperationException($"{request} has no answer yet");
    }

    /// <returns>Null: there is none yet.</returns>
    public KvReply? AnswerTo(string client) => _answers.GetValueOrDefault(client);

    /// <summary>"key=value@revision" for each change, until there are no more for now.</summary>
    public List<string> Read(KeyRange range, ref SessionToken? from)
    {
        var told = new List<string>();
        while (true)
        {
            Ask("reader", new Watch(range) { From = from });
            if (AnswerTo("reader") is not { } reply)
            {
                Pass(Deadline);
                reply = AnswerTo("reader")!;
            }

            var news = Assert.IsType<Watched>(reply);
            from = news.Next;
            told.AddRange(news.Changes.Select(Text));
            if (news.Changes.IsEmpty)
            {
                return told;
            }
        }
    }

    public static string Text(KeyChange change) => $"{change.Key}={(change.Value is { } value ? Encoding.UTF8.GetString(value.Span) : change.Kind)}{change.At}";

    public KvReply Write(params KvRequest[] writes)
    {
        var replies = Group.ApplyAll([.. writes.Select(write => GroupUnderTest.Of(++_sequence, write, _sequence - 1))]);
        CarryOut();
        return Assert.IsAssignableFrom<KvReply>(replies[^1]);
    }

    public void Pass(TimeSpan time)
    {
        for (var end = _time + (long)time.TotalMilliseconds; _time < end;)
        {
            _time += 250;
            Group.Now = Group.Now.After(250);
            RemoveExpired();
            _router.Tick(Now);
            CarryOut();
        }
    }

    public void CarryOut()
    {
        Tell();
        while (_router.TryNextEffect(out var effect))
        {
            Sent += effect.Reply is null ? 1 : 0;
            if (effect.Reply is { } reply)
            {
                _answers[effect.Request.Client] = IsEmbedded ? reply : ReplyCodec.Decode(ReplyCodec.Encode(reply));
            }
            else if (Loses(effect.Request.Request))
            {
                continue;
            }
            else if (effect.Request.IsWrite)
            {
                Reply(effect.Request.Correlation, (KvReply)Group.ApplyBytes(effect.Request.Bytes.ToArray())[0]);
            }
            else
            {
                Read(effect.Request.Correlation, RequestCodec.Decode(effect.Request.Bytes));
            }

            Tell();
        }
    }

    private static Router<string> NewRouter(long firstNumber) =>
        new(new RouterOptions(), () => new SessionId(Guid.NewGuid()), new NodeName("n1"), firstNumber);

    /// <summary>As the group's leader does in each tick.</summary>
    private void RemoveExpired()
    {
        using var snapshot = Group.Store.Snapshot();
        if (Group.Machine.FirstExpiry <= Group.Now && Group.Machine.FindExpired(snapshot, Group.Now) is { } removal)
        {
            Group.ApplyBytes(removal);
        }
    }

    private void Tell()
    {
        foreach (var read in _held.TakeReady(Group.Machine, Now))
        {
            if (!Loses(read.Request))
            {
                Read(read.Origin, read.Request);
            }
        }
    }

    private void Read(Correlation correlation, KvRequest request)
    {
        using var snapshot = Group.Store.Snapshot();
        var reply = Group.Machine.Read(request, snapshot, Group.Now);
        if (HeldReads<Correlation>.ShouldHold(request, reply))
        {
            _held.Hold(correlation, request, Now);
        }
        else
        {
            Reply(correlation, reply);
        }
    }

    private void Reply(Correlation correlation, KvReply reply) => _router.Replied(correlation, ReplyCodec.Decode(ReplyCodec.Encode(reply)), Now);
}
