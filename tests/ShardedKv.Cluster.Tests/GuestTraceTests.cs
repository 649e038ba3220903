using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster.Sharding;
using Akka.Persistence.Query;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;

namespace ShardedKv.Cluster.Tests;

/// <remarks>The listener hears every store of the process.</remarks>
[CollectionDefinition(nameof(GuestTraceTests), DisableParallelization = true)]
[Collection(nameof(GuestTraceTests))]
public sealed class GuestTraceTests : IDisposable
{
    private static readonly ActivitySource Application = new("shop");

    private readonly ConcurrentQueue<Activity> _ended = new();
    private readonly ActivityListener _listener;

    public GuestTraceTests()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "ShardedKv" or "shop",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _ended.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    [Fact]
    public async Task A_trace_explains_its_request_and_the_store_starts_none_of_its_own()
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka.WithTills(only => only.Role = "node"));
        await using var other = await node.StartClientAsync(akka => akka.WithTills(only => only.Role = "node"));
        var store = KvStore.Of(node.Store);
        await GuestApplication.SellAsync(node.System, "0", "ink");
        await GuestApplication.UntilSoldAsync(store, "ink");
        Assert.Empty(_ended);

        // The entity is on the other member, and so its reply has to find the way back.
        var sale = await TracedAsync(() => GuestApplication.SellAsync(other.System, "1", "book"));
        var list = await TracedAsync(() => GuestApplication.UntilSoldAsync(store, "book"));
        var setting = await TracedAsync(
            () => KvReminders.Get(node.System, "tills").SetAsync("a", new Sale("2", "pen"), KvSchedule.After(default)));
        var failing = await TracedAsync(() => Assert.ThrowsAsync<FormatException>(
            () => store.TransactAsync(_ => throw new FormatException())));
        await GuestApplication.UntilSoldAsync(store, "pen");
        var edit = await TracedAsync(async () =>
        {
            var entry = (await GuestApplication.Sales.GetEntryAsync(store, "till-0/1"))!;
            await GuestApplication.Sales.TryReplaceAsync(store, entry.Key, entry.Value, entry.Revision);
            await PersistenceQuery.Get(node.System).ReadJournalFor<KvReadJournal>(KvReadJournal.Identifier).Projections
                .WaitForEventAsync("sales", "till-0", 1, TestMember.Patience);
        });
        Assert.Equal(
            ["get sales", "replace sales", "wait sales"],
            _ended.Where(span => span.ParentSpanId == edit.SpanId).Select(span => span.DisplayName));

        var persist = await EndedAsync("persist default", sale);
        Assert.Equal(("shardedkv", ActivityKind.Client), (persist.GetTagItem("db.system.name"), persist.Kind));
        await EndedAsync("recover default", sale);
        var lookup = await EndedAsync("lookup sales", list);
        Assert.Equal(("sales", "product"), (lookup.GetTagItem("db.collection.name"), lookup.GetTagItem("shardedkv.index")));
        Assert.Equal("System.FormatException", (await EndedAsync("transact", failing)).GetTagItem("error.type"));
        await TestMember.UntilAsync(() => Task.FromResult(_ended.Any(span => span.DisplayName == "reminder tills")));
        var delivery = _ended.First(span => span.DisplayName == "reminder tills");
        Assert.Equal(
            [("projection sales", sale.TraceId), ("reminder tills", setting.TraceId), ("projection sales", delivery.TraceId)],
            _ended.Where(span => span.ParentId is null && span.Source != Application).OrderBy(root => root.StartTimeUtc)
                .Select(root => (root.DisplayName, root.Links.Single().Context.TraceId)).Distinct());
    }

    [Fact]
    public async Task An_Ask_is_traced_whichever_way_it_takes()
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka.WithShardedKvPersistence());
        var system = node.System;
        var plain = system.ActorOf(TillOf("plain"));
        await plain.Ask<long>(new Sale("", "ink"));
        var parent = system.ActorOf(Props.Create<Parent>());
        await parent.Ask<ActorIdentity>(new Identify(null));
        var region = await ClusterSharding.Get(system).StartAsync(
            "tills", TillOf, ClusterShardingSettings.Create(system),
            HashCodeMessageExtractor.Create(4, message => (message as Sale)?.Till));

        var direct = await TracedAsync(() => plain.Ask<long>(new Sale("", "pen")));
        var forwarded = await TracedAsync(() => parent.Ask<long>(new Sale("child", "pen")));
        var sharded = await TracedAsync(() => region.Ask<long>(new Sale("entity", "pen")));
        var store = ShardedKvExtension.Get(system).Region;
        var put = await TracedAsync(() => store.Ask<KvReply>(new Put(Key.FromText("a"), "b"u8.ToArray())));
        var get = await TracedAsync(() => store.Ask<KvReply>(new Get(Key.FromText("a"))));

        await EndedAsync("persist default", direct);
        foreach (var starting in (Activity[])[forwarded, sharded])
        {
            await EndedAsync("recover default", starting);
            await EndedAsync("persist default", starting);
        }

        await EndedAsync("put", put);
        await EndedAsync("get", get);
    }

    [Fact]
    public async Task An_actor_that_watches_a_traced_Ask_learns_of_its_end()
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka.WithShardedKvPersistence());
        var ended = new TaskCompletionSource();
        var watcher = node.System.ActorOf(actor =>
        {
            actor.Receive<string>((text, context) => context.Watch(context.Sender).Tell(text));
            actor.Receive<Terminated>((_, _) => ended.SetResult());
        });
        await watcher.Ask<ActorIdentity>(new Identify(null));

        await TracedAsync(() => watcher.Ask<string>("hello"));

        await ended.Task.WaitAsync(TestMember.Patience);
    }

    public void Dispose() => _listener.Dispose();

    private static Props TillOf(string id) => Props.Create(() => new GuestApplication.Till(id));

    private static async Task<Activity> TracedAsync(Func<Task> handle)
    {
        using var request = Application.StartActivity("request")!;
        await handle();
        return request;
    }

    private async Task<Activity> EndedAsync(string name, Activity parent)
    {
        await TestMember.UntilAsync(() => Task.FromResult(_ended.Any(IsIt)));
        return _ended.First(IsIt);

        bool IsIt(Activity span) => span.DisplayName == name && span.ParentSpanId == parent.SpanId;
    }

    private sealed class Parent : ReceiveActor
    {
        public Parent() => Receive<Sale>(sale => Context.ActorOf(TillOf(sale.Till)).Forward(sale));
    }
}
