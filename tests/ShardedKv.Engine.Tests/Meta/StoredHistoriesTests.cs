using Google.Protobuf;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Tests.Formats;
using ShardedKv.Engine.Tests.Members;

namespace ShardedKv.Engine.Tests.Meta;

/// <summary>The formats of feature level 51. These bytes must never change.</summary>
public sealed class StoredHistoriesTests
{
    /// <summary>The voter n1 with the groups g0 and g1. n2 was retired at level 50.</summary>
    private const string StateBefore =
        "08011210AAAAAAAA0000000000000000000000011A13088020108080401880DDDB01208020288080042001280830013A056E312F" +
        "743140024803523D0A026E311210000000010000000000000000000000001A0E3132372E302E302E313A39313031221568747470" +
        "3A2F2F3132372E302E302E313A393230315A1C10011A18080112026E311A10000000010000000000000000000000005A1E080110" +
        "011A18080212026E311A1000000001000000000000000000000000620E080110011A0810808080801020017832";

    /// <summary>The same cluster, after n3 was retired at level 51.</summary>
    private const string StoredState =
        "08011210AAAAAAAA0000000000000000000000011A13088020108080401880DDDB01208020288080042001280C30013A056E312F" +
        "743140024803523D0A026E311210000000010000000000000000000000001A0E3132372E302E302E313A39313031221568747470" +
        "3A2F2F3132372E302E302E313A393230315A1C10011A18080112026E311A10000000010000000000000000000000005A1E080110" +
        "011A18080212026E311A1000000001000000000000000000000000620E080110011A0810808080801020017833D201160A026E33" +
        "121000000003000000000000000000000000";

    /// <summary>The third recovery, number 9. The second had number 8, and the first one's was not kept.</summary>
    private const string StoredRecovery = "08091080BCC1960B52020008";

    [Fact]
    public void A_stored_state_opens_whole()
    {
        var state = MetaStateCodec.Decode(Convert.FromHexString(StoredState));

        var node = MetaUnderTest.Node(3);
        Assert.Equal(new DrainedNode(node.Name, node.Incarnation), Assert.Single(state.Retired));
        KeptBytesTests.Kept(MetaStateCodec.Encode(state), StoredState);
    }

    [Fact]
    public void A_stored_recovery_opens_whole()
    {
        var recovery = RecoveryRecord.Of(RecoveryMessage.Parser.ParseFrom(Convert.FromHexString(StoredRecovery)));

        Assert.Equal<long>([0, 8, 9], recovery.Lineage);
        KeptBytesTests.Kept(recovery.ToMessage().ToByteArray(), StoredRecovery);
    }

    [Fact]
    public void A_state_of_the_level_before_keeps_its_bytes_and_has_no_retired_node()
    {
        var state = MetaStateCodec.Decode(Convert.FromHexString(StateBefore));

        Assert.Empty(state.Retired);
        KeptBytesTests.Kept(MetaStateCodec.Encode(state), StateBefore);
    }
}
