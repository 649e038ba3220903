using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Formats;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>The formats of feature level 46, as 627db416 wrote them. These bytes must never change.</summary>
public sealed class StoredDeploymentTests
{
    /// <summary>Four founders, of which n4 was replaced, and n3 is handing over with nowhere to go.</summary>
    private const string StoredState =
        "08011210AAAAAAAA0000000000000000000000011A13088020108080401880DDDB01208020288080042001280E30013A056E312F"
        + "743140024808523D0A026E311210000000010000000000000000000000001A0E3132372E302E302E313A39313031221568747470"
        + "3A2F2F3132372E302E302E313A39323031523D0A026E321210000000020000000000000000000000001A0E3132372E302E302E31"
        + "3A393130322215687474703A2F2F3132372E302E302E313A39323032523D0A026E33121000000003000000000000000000000000"
        + "1A0E3132372E302E302E313A393130332215687474703A2F2F3132372E302E302E313A393230335A5810031A18080112026E311A"
        + "10000000010000000000000000000000001A18080212026E321A10000000020000000000000000000000001A18080312026E331A"
        + "100000000300000000000000000000000022040102030428045A52080110011A18080512026E311A100000000100000000000000"
        + "00000000001A18080612026E321A10000000020000000000000000000000001A18080712026E331A100000000300000000000000"
        + "0000000000620E080110011A081080808080102001782E92011E0A100000000A000700070000000000000000120A32080A040A02"
        + "6E331001";

    private static readonly RequestId Request = new(new Guid(1, 0, 0, new byte[8]));

    [Fact]
    public void Commands_keep_their_bytes_and_need_the_level()
    {
        (MetaCommand Command, string Bytes)[] stored =
        [
            (new SubmitOperation(Request, Retiring("n4", Retirement.IsReplaced)),
                "0801121000000001000000000000000000000000420A32080A040A026E341002782E"),
            (new SubmitOperation(Request, new Cancel(Request)),
                "080112100000000100000000000000000000000042123A1000000001000000000000000000000000782E"),
            (new DropReplica(Request, 1, new GroupId(2), 3, new ReplicaId(4), new ReplicaId(5)),
                "0801121000000001000000000000000000000000782E9A010A08011002180320042805"),
        ];

        Assert.All(stored, one =>
        {
            KeptBytesTests.Kept(MetaCommandCodec.Encode(one.Command), one.Bytes);
            var read = MetaCommandCodec.Decode(Convert.FromHexString(one.Bytes));
            KeptBytesTests.Kept(MetaCommandCodec.Encode(read), one.Bytes);
            Assert.Equal(FeatureLevels.Deployments, MetaCommandCodec.LevelOf(one.Command));
        });
    }

    [Fact]
    public void A_stored_state_opens_whole()
    {
        var state = MetaStateCodec.Decode(Convert.FromHexString(StoredState));

        var meta = state.Placements[MetaState.MetaGroup];
        Assert.Equal((3, new ReplicaId(4)), (meta.Replicas.Length, meta.Newest));
        Assert.Equal(
            [(Retirement.HandsOver, true)],
            state.Operations.Select(operation => (((Drain)operation.Body).Retirement!.Value, operation.IsPending)));
        KeptBytesTests.Kept(MetaStateCodec.Encode(state), StoredState);
    }

    [Fact]
    public void A_cluster_of_the_level_before_retires_nodes_once_it_is_raised()
    {
        var fleet = new Fleet(nodes: 4, groups: 1, founders: 4, level: FeatureLevels.Deployments - 1);
        var retire = Retiring("n4", Retirement.IsReplaced);
        Assert.NotNull(OperationRules.RefusalOnSubmission(fleet.State, retire));

        fleet.Apply(new RaiseLevel(fleet.Meta.NewRequest(), fleet.State.Epoch, FeatureLevels.Oldest));
        fleet.Away("n4", TimeSpan.FromSeconds(1));
        fleet.Submit(retire);
        fleet.Run();

        Assert.Equal("r1@n1 r2@n2 r3@n3", fleet.Text(0));
    }

    private static Drain Retiring(string node, Retirement cause) => new([new NodeName(node)]) { Retirement = cause };
}
