using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Formats;
using ShardedKv.Engine.Tests.Members;

namespace ShardedKv.Engine.Tests.Meta;

/// <summary>The formats of feature level 48. These bytes must never change.</summary>
public sealed class StoredReadOnlyNodeTests
{
    /// <summary>The voter n1 with the groups g0 and g1, and the temporary read-only node n2.</summary>
    private const string StoredState =
        "08011210AAAAAAAA0000000000000000000000011A13088020108080401880DDDB01208020288080042001280830013A056E312F" +
        "743140024805523D0A026E311210000000010000000000000000000000001A0E3132372E302E302E313A39313031221568747470" +
        "3A2F2F3132372E302E302E313A3932303152410A026E321210000000020000000000000000000000001A0E3132372E302E302E31" +
        "3A393130322215687474703A2F2F3132372E302E302E313A39323032380140015A3610021A18080112026E311A10000000010000" +
        "000000000000000000003218080312026E321A10000000020000000000000000000000005A38080110021A18080212026E311A10" +
        "000000010000000000000000000000003218080412026E321A1000000002000000000000000000000000620E080110011A081080" +
        "8080801020017830";

    private const string StoredRegistration =
        "080112100000000100000000000000000000000022410A026E321210000000020000000000000000000000001A0E3132372E302E" +
        "302E313A393130322215687474703A2F2F3132372E302E302E313A39323032380140017830";

    private static readonly NodeRecord Reader = MetaUnderTest.Node(2) with { IsReadOnly = true, IsTemporary = true };

    [Fact]
    public void A_registration_keeps_its_bytes_and_needs_the_level()
    {
        var register = new RegisterNode(new RequestId(new Guid(1, 0, 0, new byte[8])), Reader);

        KeptBytesTests.Kept(MetaCommandCodec.Encode(register), StoredRegistration);
        Assert.Equal(register, MetaCommandCodec.Decode(Convert.FromHexString(StoredRegistration)));
        Assert.Equal(FeatureLevels.ReadOnlyNodes, MetaCommandCodec.LevelOf(register));
    }

    [Fact]
    public void A_stored_state_opens_whole()
    {
        var state = MetaStateCodec.Decode(Convert.FromHexString(StoredState));

        Assert.Equal(Reader, state.Nodes[Reader.Name]);
        Assert.Equal(
            ["r3@n2", "r4@n2"],
            state.Placements.Values.SelectMany(group => group.ReadOnly).Select(copy => $"{copy.Replica}@{copy.Node}"));
        KeptBytesTests.Kept(MetaStateCodec.Encode(state), StoredState);
    }

    [Fact]
    public void A_cluster_of_the_level_before_takes_a_read_only_node_once_it_is_raised()
    {
        var meta = new Fleet(nodes: 1, groups: 1, level: FeatureLevels.ReadOnlyNodes - 1).Meta;
        Assert.IsType<MetaRefused>(meta.Apply(new RegisterNode(meta.NewRequest(), Reader)));

        meta.Apply(new RaiseLevel(meta.NewRequest(), meta.State.Epoch, FeatureLevels.ReadOnlyNodes));
        meta.Apply(new RegisterNode(meta.NewRequest(), Reader));
        meta.Reopen();

        KeptBytesTests.Kept(MetaStateCodec.Encode(meta.State), StoredState);
    }
}
