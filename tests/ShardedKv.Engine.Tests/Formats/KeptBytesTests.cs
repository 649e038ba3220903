using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Formats;

/// <summary>What stands in journals and stores and goes between versions: a change here is a change of format.</summary>
public sealed class KeptBytesTests
{
    internal static readonly Configuration Two = new(
        new ConfigNumber(1), 3, InitialPlan.Spread(2, [new GroupId(1), new GroupId(2)]));

    [Fact]
    public void Commands() => Kept(
        CommandCodec.Encode(GroupUnderTest.Put(7, "key", "value", lowWater: 5)),
        "0801122C0A1011111111222233334444555555555555108094EBDC03180720052A0E080212036B65791A0576616C7565");

    [Fact]
    public void Commands_of_level_two()
    {
        Kept(CommandCodec.Encode(GroupUnderTest.PutHash(7, "key", "value")),
            "0801122A0A1011111111222233334444555555555555108094EBDC0318072A0E080612036B65791A0576616C75657802");
        Kept(CommandCodec.Encode(GroupUnderTest.Set(7, "key", GroupUnderTest.IfRevision(300), "value")),
            "0801122F0A1011111111222233334444555555555555108094EBDC0318072A13080512036B65791A0576616C7565200128AC027802");
        Kept(CommandCodec.Encode(GroupUnderTest.Set(7, "key", GroupUnderTest.IfValue("old"), "value")),
            "080112310A1011111111222233334444555555555555108094EBDC0318072A15080512036B65791A0576616C7565200232036F6C647802");
        Kept(CommandCodec.Encode(GroupUnderTest.Set(7, "key", new IfAbsent(), "value")),
            "0801122C0A1011111111222233334444555555555555108094EBDC0318072A10080512036B65791A0576616C756520037802");
        Kept(EntryBatchCodec.Encode(new LogTime(1), [new byte[] { 8, 1, 0x78, 2 }]), "080110021801220408017802");
    }

    [Fact]
    public void Commands_of_level_three() => Kept(
        GroupCommandCodec.Encode(RestoreTests.Part(300, 40, ("key", 7, "value")) with { Overwrite = true }),
        "0801222F0A1000000001000200030000000000000000208080808010282830AC023801420E0A036B657910071A0576616C75657803");

    [Fact]
    public void Commands_of_level_seven_and_their_rows()
    {
        var put = new Put(Key.FromText("key"), "value"u8.ToArray());
        var group = GroupUnderTest.Serving(shards: 1);
        var command = new Command(SessionStamp.Of(new RequestId(new Guid(1, 0, 0, new byte[8])), null, put, GroupUnderTest.Start), put);

        group.Apply(command);

        Kept(CommandCodec.Encode(command), "0801123C0A10DCC76E287D5A073D4FCADCFEA94CB318108094EBDC0318012A0E080212036B65791A0576616C75653210"
            + "859EE5224266BFCCD8AED2DBE14327487807");
        var row = group.Store.Dump().Split('\n').Single(line => line.StartsWith("010000000000000000000000000000000101", StringComparison.Ordinal));
        Assert.Equal(
            "000000003B9ACA00DCC76E287D5A073D4FCADCFEA94CB318=08011A060801100118012210859EE5224266BFCCD8AED2DBE1432748",
            row[36..]);
    }

    [Fact]
    public void Commands_of_level_nineteen_and_their_rows()
    {
        var put = new Put(Key.FromText("key"), "value"u8.ToArray());
        var group = GroupUnderTest.Serving(shards: 1);
        var number = new WriteNumber(new Guid(2, 0, 0, new byte[8]), 300, 299);
        var command = new Command(SessionStamp.Of(new RequestId(new Guid(1, 0, 0, new byte[8])), number, put, GroupUnderTest.Start), put);

        group.Apply(command);

        Kept(CommandCodec.Encode(command), "080112520A1000000002000000000000000000000000108094EBDC0318AC0220AB022A0E080212036B65791A0576616C7565"
            + "3210859EE5224266BFCCD8AED2DBE14327483A10DCC76E287D5A073D4FCADCFEA94CB3187813");
        var row = group.Store.Dump().Split('\n').Single(line => line.StartsWith("010000000000000000000000000000000101", StringComparison.Ordinal));
        Assert.Equal(
            "000000003B9ACA0000000002000000000000000000000000=080110AB021A2B08AC02100118013210DCC76E287D5A073D4FCADCFEA94CB3183A10859EE5224266BFCCD8AED2DBE14327482801",
            row[36..]);
    }

    [Fact]
    public void Entry_batches() => Kept(
        EntryBatchCodec.Encode(new LogTime(1_000_000_000_000), [new byte[] { 1, 2 }, default]),
        "080110011880A094A58D1D220201022200");

    [Fact]
    public void Applied_configurations() => Kept(
        GroupCommandCodec.Encode(new ApplyConfiguration(Two, new StoreLimits())),
        "08011A370A20080110031A0810808080800820011A100880808080081080808080101801200212130880201080804018"
            + "80DDDB0120802028808004");

    internal static InitializeMeta First() =>
        (InitializeMeta)ControllerPlanner.Next(null, MetaUnderTest.Settings(nodes: 1), ControllerFacts.None)!;

    [Fact]
    public void Requests()
    {
        var get = new Get(Key.FromText("key"));
        Kept(RequestCodec.Encode(get), "080112036B6579");
        Kept(RequestCodec.Encode(get with { Tier = ReadTier.Lease }), "080112036B65793801");
        Kept(
            RequestCodec.Encode(get with { Tier = ReadTier.Session(SessionToken.Empty.With(new ShardMark(new ShardId(5), new Revision(300)))) }),
            "080112036B657938024A070801120305AC02");
        Kept(RequestCodec.Encode(get with { Tier = ReadTier.Bounded(TimeSpan.FromSeconds(5)) }), "080112036B65793803408827");
        Kept(RequestCodec.Encode(get with { Tier = ReadTier.Eventual }), "080112036B65793804");
        Kept(RequestCodec.Encode(new Batch([get with { Tier = ReadTier.Eventual }, new Put(Key.FromText("k"), new byte[] { 1 })])), "080912036B65791A130A07080112036B65790A08080212016B1A0101");
        Kept(RequestCodec.Encode(new Increment(get.Key, -42)), "080812036B65791A032D3432");
        var soon = TimeSpan.FromMilliseconds(300);
        Kept(RequestCodec.Encode(new Put(get.Key, new byte[] { 1, 2 }) { ExpiresAfter = soon }), "080212036B65791A02010260AC02");
        Kept(RequestCodec.Encode(new Expire(get.Key, soon)), "080A12036B657960AC02");
        Kept(RequestCodec.Encode(new Expire(get.Key, null)), "080A12036B6579");
        Kept(new RemoveExpired([get.Key]).Encode(), "080142050A036B65797810");
    }

    [Fact]
    public void Replies()
    {
        Kept(ReplyCodec.Encode(new Found(new byte[] { 1, 2 }, new Revision(300))), "0801100218AC0222020102");
        Kept(ReplyCodec.Encode(new Found(new byte[] { 1, 2 }, new Revision(300)) { ExpiresIn = TimeSpan.FromMilliseconds(300) }), "0801100218AC022202010260AC02");
        Kept(ReplyCodec.Encode(new Rejected(RejectReason.KeyBounds, "no")), "0801100918022A026E6F");
        Kept(ReplyCodec.Encode(new Replaced(new Revision(300), new byte[] { 1, 2 })), "0801100B18AC0222020102");
        Kept(ReplyCodec.Encode(new BatchDone([new NotFound(), new Done(new Revision(300))])), "08011010220F0A04080110030A070801100118AC02");
        Kept(ReplyCodec.Encode(new Counted(new Revision(300), -42)), "0801100F18AC0222032D3432");
        Kept(ReplyCodec.Encode(new Restored(300)), "0801100D18AC02");
        Kept(ReplyCodec.Encode(new ConditionFailed(null)), "0801100A");
        Kept(ReplyCodec.Encode(new ConditionFailed(new PresentValue(new Revision(300), new byte[] { 1, 2 }))), "0801100A18AC0222020102");
        Kept(ReplyCodec.Encode(new ConditionFailed(new PresentValue(new Revision(300), null))), "0801100A18AC023001");
        Kept(ReplyCodec.Encode(new NotLeader(new NodeName("n1"))), "080110052A026E31");
        Kept(ReplyCodec.Encode(new TooStale(new NodeName("n1"))), "0801100C2A026E31");
        Kept(ReplyCodec.Encode(new NotFound { Mark = new ShardMark(new ShardId(5), new Revision(300)) }), "08011003380540AC02");
    }

    [Fact]
    public void Replica_events()
    {
        var entries = new[]
        {
            new Entry(new LogIndex(8), new Term(2), EntryKind.Noop, default),
            new Entry(new LogIndex(9), new Term(3), EntryKind.Normal, new byte[] { 1, 2, 3 }),
        };
        Kept(
            ReplicaEventCodec.Encode(new ReplicaEvent(new HardState(new Term(3), new ReplicaId(2)), [.. entries])),
            "0801100318012002320408081002320B0809100318012203010203");
        var seven = new LogPosition(new LogIndex(7), new Term(2));
        var members = new Membership([new ReplicaId(1), new ReplicaId(2)], [], [new ReplicaId(3)]);
        Kept(
            ReplicaEventCodec.Encode(new ReplicaEvent(new HardState(new Term(3), null), [], new LogReset(seven, members))),
            "080210032A0D080710021A0701020102000103");
        Kept(
            ReplicaEventCodec.Encode(new ReplicaEvent(new HardState(new Term(3), null), [entries[0]], new Compact(seven, members))),
            "080210033204080810023A0D080710021A0701020102000103");
    }

    /// <summary>The first builds wrote a log's reset in format 1 and without members.</summary>
    [Fact]
    public void Replica_events_of_the_first_builds_are_read()
    {
        var read = ReplicaEventCodec.Decode(Convert.FromHexString("080110032A0408071002"));

        Assert.Equal(
            new ReplicaEvent(new HardState(new Term(3), null), [], new LogReset(new LogPosition(new LogIndex(7), new Term(2)), null)), read);
    }

    /// <summary>All rows of a data group: position, group, log time, shard, session, value.</summary>
    [Fact]
    public void Rows_of_a_data_group()
    {
        var group = GroupUnderTest.Serving(shards: 1);
        group.ApplyAll(GroupUnderTest.Put(3, "key", "value"), GroupUnderTest.Delete(2, "absent"));

        Assert.Equal(
            """
            (i2,t1)
            0001=080110011A0E080110011A0810808080801020012213088020108080401880DDDB0120802028808004
            0002=0801108094EBDC03
            000300000000000000000000000000000001=0801100118012880808080103001
            0006=0100000000000000020FDA0A4121368F57
            000600000000000000000000000000000001=01000000000000000009E57FFA609A21CB
            010000000000000000000000000000000101000000003B9ACA0011111111222233334444555555555555=08011A04080210031A06080310011801
            0100000000000000000000000000000001026B6579=01000000000000000176616C7565
            """,
            group.Store.Dump(),
            ignoreLineEndingDifferences: true);
    }

    /// <summary>The kinds of reply that a session keeps with a value.</summary>
    [Fact]
    public void Session_rows_with_values()
    {
        var group = GroupUnderTest.Serving(shards: 1);
        group.ApplyAll(
            GroupUnderTest.PutHash(1, "k", "a"),
            GroupUnderTest.PutHash(2, "k", "b"),
            GroupUnderTest.Set(3, "k", new IfAbsent(), "x"),
            GroupUnderTest.Set(4, "absent", GroupUnderTest.IfRevision(1), "x"),
            GroupUnderTest.Put(5, "k", new string('v', PresentValue.BytesMax + 1)),
            GroupUnderTest.Set(6, "k", GroupUnderTest.IfValue(""), "x"));

        var row = group.Store.Dump().Split('\n').Single(line => line.StartsWith("010000000000000000000000000000000101", StringComparison.Ordinal));

        Assert.Equal(
            "08011A060801100B18011A120802100B1802220A333832363030323232301A110803100A180222093238323030373237381A"
            + "040804100A1A060805100118031A080806100A18032801",
            row.Split('=')[1]);
    }

    internal static void Kept(byte[] bytes, string expected) => Assert.Equal(expected, Convert.ToHexString(bytes));
}
