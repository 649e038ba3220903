using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Compatibility.Tests.Programs;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Compatibility.Tests;

/// <summary>Programs that follow the last release's manual. They must compile as they are, and do what they did.
/// </summary>
public sealed class ProgramTests : IDisposable
{
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(30);

    private readonly TestFolder _folder = new();

    [Fact]
    public async Task The_readmes_example_and_an_application_of_actors_work_in_one_system()
    {
        var (system, text) =
            await ReadmeExample.RunAsync(FreePorts.Blocks(1).Remote, _folder.Sub("n1").Replace('\\', '/'));
        try
        {
            Assert.Equal("written at v1", text);

            await CartsAsync(system);
            await RequestsAsync(ShardedKvExtension.Get(system).Region);
            await OperatorAsync(ShardedKvExtension.Get(system));
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task An_applications_own_events_are_in_a_segmented_log_and_come_back()
    {
        var config = ConfigurationFactory.ParseString(OrderLog.Settings.Replace(
            "{directory}", _folder.Sub("orders").Replace('\\', '/'), StringComparison.Ordinal))
            .WithFallback(ShardedKvExtension.DefaultConfig());
        foreach (var expected in (int[])[1, 2])
        {
            var system = ActorSystem.Create("orders", config);

            Assert.Equal(expected, await system.ActorOf(Props.Create(() => new OrderLog())).Ask<int>("order", AnswerMax));

            await system.Terminate();
        }
    }

    [Fact]
    public async Task A_system_without_a_name_for_its_node_is_refused_by_an_exception_that_programs_catch()
    {
        var system = ActorSystem.Create("unnamed");

        Assert.Throws<SettingsException>(() => ShardedKvExtension.Get(system));

        await system.Terminate();
    }

    public void Dispose() => _folder.Dispose();

    private static async Task CartsAsync(ActorSystem system)
    {
        var region = ShardedKvExtension.Get(system).Region;
        var cart = system.ActorOf(Props.Create(() => new Cart("18", region)), "cart-18");

        Assert.Equal("empty", await cart.Ask<string>(new ListItems(), AnswerMax));
        var first = await cart.Ask<string>(new AddItem("order-1", "book"), AnswerMax);
        Assert.Equal(first, await cart.Ask<string>(new AddItem("order-1", "book"), AnswerMax));
        Assert.Equal("another order of that name", await cart.Ask<string>(new AddItem("order-1", "pen"), AnswerMax));
        Assert.Equal("book;", await cart.Ask<string>(new ListItems(), AnswerMax));
    }

    private static async Task RequestsAsync(IActorRef region)
    {
        var key = Key.Of(new byte[] { 0, 255 });
        Task<KvReply> Ask(KvRequest request) => region.Ask<KvReply>(request, AnswerMax);

        Assert.Equal(new NotFound(), await Ask(new Delete(key)));
        var created = Assert.IsType<Done>(await Ask(new CompareAndSet(key, new IfAbsent(), "1"u8.ToArray())));
        Assert.Equal(new ConditionFailed(new PresentValue(created.Revision, "1"u8.ToArray())), await Ask(new CompareAndSet(key, new IfAbsent(), "2"u8.ToArray())));
        Assert.IsType<Done>(await Ask(new CompareAndSet(key, new IfRevision(created.Revision), "foo"u8.ToArray())));
        Assert.Equal("foo"u8.ToArray(), Assert.IsType<Replaced>(await Ask(new PutHash(key, "bar"u8.ToArray()))).Previous.ToArray());
        Assert.IsType<Done>(await Ask(new CompareAndSet(key, new IfValue("3214735720"u8.ToArray()), "last"u8.ToArray())));
        foreach (var tier in (ReadTier[])[ReadTier.Linearizable, ReadTier.Lease, ReadTier.Eventual, ReadTier.Bounded(TimeSpan.FromSeconds(5))])
        {
            Assert.Equal("last"u8.ToArray(), Assert.IsType<Found>(await Ask(new Get(key) { Tier = tier })).Value.ToArray());
        }

        Assert.Equal(RejectReason.ValueBounds, Assert.IsType<Rejected>(await Ask(new Put(key, new byte[(1 << 20) + 1]))).Reason);
        Assert.Throws<KeyBoundsException>(() => Key.FromText(""));
    }

    private static async Task OperatorAsync(ShardedKvExtension store)
    {
        Assert.IsType<NodeHealth.Serving>(await store.HealthAsync());

        var join = new Join([[new NodeName("n1")]]);
        var joined = Assert.IsType<OperationAnswer.Done>(await store.ChangeAsync(RequestId.FromText("join"), join, AnswerMax));
        Assert.Equal(joined, await store.ChangeAsync(RequestId.FromText("join"), join, AnswerMax));
        var moved = await store.ChangeAsync(RequestId.FromText("move"), new Move(new ShardId(0), new GroupId(9)), AnswerMax);
        Assert.IsType<OperationAnswer.Refused>(moved);

        var confirmed = Assert.IsType<RecordAnswer.Confirmed>(await store.Operator.RecordAsync(AnswerMax));
        Assert.Equal(joined.Number, confirmed.Record.LastConfiguration().Number);
        Assert.Equal(confirmed.Record.Cluster, (await store.Operator.KnownRecordAsync())!.Cluster);
        var status = await store.StatusAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(["n1"], status.Nodes.Select(node => node.Name));
        Assert.Equal([0, 1, 2], status.Groups.Select(group => group.Group));
        Assert.Equal(64, status.Shards.Length);

        Assert.Equal("ShardedKv", store.Meter.Name);
        var seen = ImmutableHashSet<string>.Empty;
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => seen = seen.Add(instrument.Meter.Name) };
        listener.Start();
        Assert.Contains("ShardedKv", seen);
    }
}
