using System.Collections.Immutable;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Tests.Formats;
using ShardedKv.Engine.Tests.Routing;

namespace ShardedKv.Engine.Tests.Meta;

/// <summary>A cluster that is founded to restore a backup.</summary>
public sealed class OriginTests
{
    /// <summary>Feature level 47: one node that is restoring the point "p1". These bytes must never change.</summary>
    private const string StoredState =
        "08011210AAAAAAAA0000000000000000000000011A13088020108080401880DDDB01208020288080042001280630013A056E312F"
        + "743140024803523D0A026E311210000000010000000000000000000000001A0E3132372E302E302E313A39313031221568747470"
        + "3A2F2F3132372E302E302E313A393230315A1C10011A18080112026E311A10000000010000000000000000000000005A1E080110"
        + "011A18080212026E311A1000000001000000000000000000000000620E080110011A081080808080102001782FCA011108011202"
        + "70311A0968616C6620646F6E65";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);
    private static readonly byte[] Ancestors = [1, 2];

    [Theory]
    [InlineData(0, false), InlineData(1, true), InlineData(3, true)]
    public void One_founder_with_the_setting_is_enough_whoever_leads_the_meta_group(int asking, bool isRestoring)
    {
        ImmutableArray<NodeName> named = [new("n1"), new("n2"), new("n3")];
        var entry = new ClusterEntry(
            MetaUnderTest.Node(1), named, null, MetaUnderTest.Cluster, "data", restoresOnStart: asking == 1);
        entry.PeerSeen(new NodeHello(MetaUnderTest.Node(3), null) { RestoresOnStart = asking == 3 });
        entry.PeerSeen(new NodeHello(MetaUnderTest.Node(2), null));
        Assert.True(entry.TryNextEffect(out var effect));
        var sent = BootstrapCodec.Decode(BootstrapCodec.Encode(Assert.IsType<PersistBootstrap>(effect).Record));

        var meta = new MetaUnderTest();
        meta.Apply(Founding.Initialize(MetaUnderTest.Settings() with { Bootstrap = sent }));

        Assert.Equal(isRestoring, meta.State.Origin.IsRestoring);
    }

    [Fact]
    public void Only_the_first_choice_counts_and_only_its_end_opens_the_cluster()
    {
        var meta = Restoring();

        Assert.IsType<MetaAccepted>(Change(meta, OriginStep.Choose, "p1"));
        meta.Reopen();
        Assert.IsType<MetaConflict>(Change(meta, OriginStep.Choose, "p2"));
        Assert.IsType<MetaConflict>(Change(meta, OriginStep.Finish, "p2"));
        Assert.IsType<MetaConflict>(Change(meta, OriginStep.Finish, ""));
        Assert.IsType<MetaConflict>(Change(meta, OriginStep.Adopt, "p1"));
        Assert.IsType<MetaAccepted>(Change(meta, OriginStep.Finish, "p1"));
        meta.Reopen();

        Assert.Equal((false, "p1"), (meta.State.Origin.IsRestoring, meta.State.Origin.Point));
        Assert.Equal(Ancestors, meta.State.Origin.Ancestors.ToArray());
    }

    [Fact]
    public void A_deposed_leader_cannot_close_a_cluster_that_serves()
    {
        var meta = Restoring();
        Change(meta, OriginStep.Finish, "");
        var open = meta.State;

        Assert.All(
            [OriginStep.Report, OriginStep.Choose, OriginStep.Finish],
            step => Assert.IsType<MetaConflict>(Change(meta, step, "p1")));

        Assert.Same(open, meta.State);
    }

    [Fact]
    public void A_router_sends_only_the_restores_own_requests_until_it_is_over()
    {
        var (meta, bench) = (Restoring(), new RoutingBench(new RouterOptions { RequestsMax = 3 }));
        var part = new Restore(default, new ShardId(0), new(0, RoutingRange.EndMax), new Revision(9), 0, false, []);
        bench.Router.Configure(meta.State, bench.Now);

        bench.Accept("reader", new Get(Key.FromText("k")), Deadline);
        bench.Accept("writer", RoutingBench.PutOf("v"), Deadline);
        bench.Accept("operator", part, Deadline);
        bench.Accept("start", part with { PassesHold = true }, Deadline);
        Assert.Equal([("start", null)], Sent());

        Change(meta, OriginStep.Finish, "");
        bench.Router.Configure(meta.State, bench.Now);
        Assert.Equal([("reader", null), ("writer", null), ("operator", null)], Sent());

        (string, KvReply?)[] Sent() => [.. bench.Effects().Select(effect => (effect.Request.Client, effect.Reply))];
    }

    [Fact]
    public void A_node_reports_the_restores_status_and_gives_clients_no_shard_map_before_its_end()
    {
        var meta = Restoring();
        var node = new ClusterNode<string>(MetaUnderTest.Node(1), MetaUnderTest.Settings(), meta.NewRequest, 0);
        Change(meta, OriginStep.Report, "half done");

        Assert.Equal(new NodeHealth.NotServing("half done"), HealthRules.Of(meta.State, true, "", [], []));
        node.ApplyState(meta.State);
        Assert.True(node.TryNextEffect(out _));
        var early = StateOfClients();
        Assert.Equal((0, "half done"), (early.Configurations.Length, early.Origin.Obstacle));

        Change(meta, OriginStep.Finish, "");
        node.ApplyState(meta.State);
        Assert.True(node.TryNextEffect(out var saved));
        Assert.False(MetaStateCodec.Decode(Assert.IsType<ClusterEffect.Save>(saved).Bytes).Origin.IsRestoring);
        Assert.Single(StateOfClients().Configurations);

        MetaState StateOfClients()
        {
            node.Receive(new NodeName("client"), ClusterMessageKind.AskState, MetaFollower.Question(null));
            Assert.True(node.TryNextEffect(out var effect));
            return MetaStateCodec.Decode(Assert.IsType<ClusterEffect.Tell>(effect).Body);
        }
    }

    [Fact]
    public void The_stored_formats_keep_their_bytes()
    {
        var finish = new ChangeOrigin(new(new Guid(1, 0, 0, new byte[8])), OriginStep.Finish, "p1", Ancestors);
        var state = MetaStateCodec.Decode(Convert.FromHexString(StoredState));

        Assert.Equal((true, "p1", "half done"), (state.Origin.IsRestoring, state.Origin.Point, state.Origin.Status));
        KeptBytesTests.Kept(MetaStateCodec.Encode(state), StoredState);
        KeptBytesTests.Kept(
            MetaCommandCodec.Encode(finish), "0801121000000001000000000000000000000000782FA2010A0803120270311A020102");
        KeptBytesTests.Kept(
            BootstrapCodec.Encode(new(MetaUnderTest.Cluster, []) { RestoresOnStart = true }),
            "08011210AAAAAAAA0000000000000000000000012001");
    }

    [Fact]
    public void A_hold_belongs_to_one_restore_and_a_late_copy_of_it_does_nothing()
    {
        var meta = MetaUnderTest.Initialized();
        Change(meta, OriginStep.Adopt, "origin");

        Change(meta, OriginStep.Hold, "");
        Change(meta, OriginStep.Hold, "p1");
        Change(meta, OriginStep.Hold, "p2");
        Change(meta, OriginStep.Release, "");
        Change(meta, OriginStep.Finish, "origin");
        meta.Reopen();
        Assert.True(meta.State.Origin is { IsRestoring: true, HeldFor: "p1", Obstacle: null });

        Change(meta, OriginStep.Release, "p1");
        meta.Reopen();
        Change(meta, OriginStep.Hold, "");
        Assert.Equal((false, "origin"), (meta.State.Origin.IsRestoring, meta.State.Origin.Point));
    }

    [Fact]
    public void An_operator_can_neither_hold_nor_release_a_cluster_that_restores_at_its_start()
    {
        var meta = Restoring();

        Change(meta, OriginStep.Hold, "");
        Change(meta, OriginStep.Release, "");

        Assert.True(meta.State.Origin.IsAwaited);
    }

    private static MetaUnderTest Restoring()
    {
        var (meta, settings) = (new MetaUnderTest(), MetaUnderTest.Settings(nodes: 1, shards: 1));
        var founders = settings.Bootstrap with { RestoresOnStart = true };
        meta.Apply(Founding.Initialize(settings with { Bootstrap = founders }));
        var epoch = meta.Acquire();
        meta.Form(epoch, 1);
        meta.Put(0, epoch, 1, 1);
        return meta;
    }

    private static MetaReply Change(MetaUnderTest meta, OriginStep step, string text) =>
        meta.Apply(new ChangeOrigin(meta.NewRequest(), step, text, Ancestors));
}
