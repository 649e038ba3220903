using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Remote;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Regions;

public sealed class RegionActorTests : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly GroupId Group = new(1);
    private static readonly NodeName Other = new("n2");

    private static readonly ThisActorSystemQuarantinedEvent Quarantine =
        new(new Address("akka.tcp", "regions", "127.0.0.1", 9101), new Address("akka.tcp", "regions", "127.0.0.1", 9102));

    private readonly ActorSystem _system = ActorSystem.Create("regions", "akka.loglevel = OFF");
    private readonly Meter _meter = new("ShardedKv");
    private readonly Channel<SendRequest> _sent = Channel.CreateUnbounded<SendRequest>();

    /// <summary>A leader that could not commit for a while answers what a node had asked before its process ended, and answers the process that is there now. Numbered
    /// from one on in each, somebody else's write was reported as done.</summary>
    [Fact]
    public async Task An_answer_to_what_an_earlier_process_asked_answers_nobody()
    {
        var before = await AskAsync(Region());
        var region = Region();
        var asked = region.Ask<KvReply>(new Get(Key.FromText("k")), Patience);
        var now = await _sent.Reader.ReadAsync().AsTask().WaitAsync(Patience);

        region.Tell(new Replies([new RequestReply(before, new Found("another's"u8.ToArray(), new Revision(1)))]));
        region.Tell(new Replies([new RequestReply(now.Request.Correlation, new NotFound())]));

        Assert.IsType<NotFound>(await asked);
    }

    /// <summary>Kind, door and outcome are the labels of alarms: who is told nothing useful has another outcome than who is told that there is nothing.</summary>
    [Fact]
    public async Task Each_answer_is_measured_once_by_its_kind_its_door_and_its_outcome()
    {
        var measured = new List<string>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, all) =>
            {
                if (ReferenceEquals(instrument.Meter, _meter))
                {
                    all.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<double>((instrument, seconds, tags, _) =>
            measured.Add($"{instrument.Name} {seconds is >= 0 and < 30} {string.Join(' ', tags.ToArray().Select(tag => $"{tag.Key}={tag.Value}"))}"));
        listener.Start();
        var region = Region();
        async Task Answer(object request, KvReply reply)
        {
            var asked = region.Ask<KvReply>(request, Patience);
            var sent = await _sent.Reader.ReadAsync().AsTask().WaitAsync(Patience);
            region.Tell(new Replies([new RequestReply(sent.Request.Correlation, reply)]));
            Assert.Equal(reply, await asked);
        }

        await Answer(new Get(Key.FromText("k")), new NotFound());
        await Answer(new RegionRequest(new Put(Key.FromText("k"), "v"u8.ToArray()), Patience) { Door = RequestDoor.Http }, new Done(new Revision(1)));
        await Answer(new RegionRequest(new Delete(Key.FromText("k")), Patience) { Door = RequestDoor.Http }, new ReadOnly("full"));
        var transaction = region.Ask<KvReply>(new Transaction([new Compare(Key.FromText("k"), new IfAbsent())], [], []), Patience);
        region.Tell(new Replies([new RequestReply(await SentAsync(), new StepResult(Decision.Else) { Conflict = Key.FromText("k") }.ToStored().ToReply())]));
        Assert.IsType<TransactionDone>(await transaction);
        Assert.IsType<Rejected>(await region.Ask<KvReply>(new Transaction([], [], []), Patience));

        Assert.Equal(
            [
                "shardedkv.request.duration True kind=get door=actor outcome=absent",
                "shardedkv.request.duration True kind=put door=http outcome=ok",
                "shardedkv.request.duration True kind=delete door=http outcome=no-room",
                "shardedkv.request.duration True kind=transaction door=actor outcome=condition-failed",
                "shardedkv.request.duration True kind=transaction door=actor outcome=rejected",
            ],
            measured);
    }

    [Fact]
    public async Task A_quarantine_refuses_at_once_who_waits_and_who_asks_and_says_of_a_write_that_was_sent_that_it_may_be_done()
    {
        var region = Region(closesWhenQuarantined: true);
        var read = region.Ask<KvReply>(new Get(Key.FromText("k")), Patience);
        await SentAsync();
        var write = region.Ask<KvReply>(new Put(Key.FromText("k"), "v"u8.ToArray()), Patience);
        region.Tell(new Replies([new RequestReply(await SentAsync(), new Rejected(RejectReason.SessionInFuture, "the shard tells its time") { ShardTime = new LogTime(1) })]));
        await SentAsync();

        _system.EventStream.Publish(Quarantine);

        var refusal = Assert.IsType<Unavailable>(await read);
        Assert.Matches("^this node is quarantined by the actor system at 127.0.0.1:9102, .*: restart this process", refusal.Reason);
        Assert.EndsWith(refusal.Reason, Assert.IsType<OutcomeUnknown>(await write).Reason, StringComparison.Ordinal);
        Assert.Equal(refusal, await region.Ask<KvReply>(new Get(Key.FromText("k")), Patience));
    }

    [Fact]
    public async Task Where_nobody_replaces_actors_a_quarantine_refuses_nothing()
    {
        var region = Region();

        _system.EventStream.Publish(Quarantine);

        var read = region.Ask<KvReply>(new Get(Key.FromText("k")), Patience);
        region.Tell(new Replies([new RequestReply(await SentAsync(), new NotFound())]));
        Assert.IsType<NotFound>(await read);
    }

    public async ValueTask DisposeAsync()
    {
        await _system.Terminate();
        _meter.Dispose();
    }

    private async Task<Correlation> AskAsync(IActorRef region)
    {
        region.Tell(new Get(Key.FromText("k")));
        return await SentAsync();
    }

    private async Task<Correlation> SentAsync() => (await _sent.Reader.ReadAsync().AsTask().WaitAsync(Patience)).Request.Correlation;

    /// <summary>Of a node without replicas; all shards are one group's on the other.</summary>
    private IActorRef Region(bool closesWhenQuarantined = false)
    {
        var settings = new RegionSettings(new RouterOptions { AttemptTimeout = Patience }, Patience, Patience);
        var clock = new NodeClock(TimeProvider.System);
        var sent = _sent.Writer;
        var instruments = new RequestInstruments(_meter);
        var fence = new SharedFence(new ApplicationFence(_system.Name, closesWhenQuarantined));
        var gate = new NodeGate(fence);
        var region = new RegionPartitions(1, new DirectReads(gate, instruments), (all, place) => _system.ActorOf(
            Props.Create(() => new RegionActor(settings, new NodeName("n1"), clock, instruments, gate, all, place)))).First;
        region.Tell(new PeerLinks(new Dictionary<NodeName, IActorRef> { [Other] = _system.ActorOf(Props.Create(() => new Link(sent))) }));
        region.Tell(new MetaState(
            default,
            new StoreLimits(),
            1,
            1,
            ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
            [new Configuration(new ConfigNumber(1), 1, [new ShardAssignment(new RoutingRange(0, RoutingRange.EndMax), new ShardId(0), Group)])],
            ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(Group, new Placement(Group, 1, [new(new ReplicaId(1), Other, default)])),
            1,
            "test",
            2,
            3));
        return region;
    }

    private sealed class Link(ChannelWriter<SendRequest> sent) : ReceiveActor
    {
        protected override bool AroundReceive(Receive receive, object message) => message is SendRequest request && sent.TryWrite(request);
    }
}
