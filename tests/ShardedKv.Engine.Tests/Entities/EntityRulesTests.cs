using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Tests.Groups;

namespace ShardedKv.Engine.Tests.Entities;

/// <summary>What the simulator's actors do not meet: bad requests, limits, and a lost majority.</summary>
public sealed class EntityRulesTests
{
    private const long Life = EntityHead.LifeMin + 1;

    private static readonly StoreLimits Limits =
        new() { Hashing = KeyHashing.Tag, KeyBytesMax = 128, ValueBytesMax = 1_000 };
    private static readonly PartitionLayout Partition = new("journal{0}"u8.ToArray());
    private static readonly Key Tip = Key.Of(Partition.Tip);

    private readonly GroupUnderTest _group = GroupUnderTest.Serving(Limits, shards: 1);
    private int _requests;

    [Fact]
    public void A_refused_write_leaves_nothing_behind_and_the_others_in_its_batch_are_stored()
    {
        var longer =
            new EntityWrite(EntityChange.Events, "long"u8.ToArray(), [new(1, new byte[9]), new(2, new byte[1_001])]);
        var missing = Event("blob", 1) with { Rows = [new(1, default) { Blob = new byte[EntityWrite.BlobIdBytes] }] };

        var refusals = Write(Event("a", 1), longer, Event(new string('k', 128), 1), missing, Event("a", 2));

        Assert.Equal(
            [(1, RefusalCause.ValueTooLong), (2, RefusalCause.KeyTooLong), (3, RefusalCause.BlobMissing)],
            refusals.Select(refusal => (refusal.Place, refusal.Cause)));
        Assert.Equal([1, 2], Recover("a").Events.Select(row => row.Number));
        Assert.All(["long", "blob"], id => Assert.Null(Recover(id).Head));
        Assert.IsType<NotFound>(Read(new Get(Key.Of(Partition.Events("long"u8, 1)))));
    }

    [Theory, InlineData(true, FeatureLevels.Entities, true), InlineData(false, FeatureLevels.Entities, false)]
    [InlineData(true, FeatureLevels.Entities - 1, false)]
    public void A_recovery_of_the_cluster_fences_the_actors_of_shards_that_may_have_lost_writes(
        bool isAtRisk, int level, bool isFenced)
    {
        Write(Event("a", 1));
        var before = new EntityFence(Life, Recover("a").SeenAt, Highest: 1);
        var next = new ApplyConfiguration(GroupUnderTest.Configuration(2, shards: 1), Limits);

        _group.ApplyBytes(new HaltGroup(1, IsRolledBack: true).Encode());
        _group.ApplyBytes(new ResumeGroup(1, next, isAtRisk ? [new(0)] : [], new Revision(100)).Encode(level));
        _group.Reopen();

        Assert.Equal(
            isFenced ? [RefusalCause.Fenced] : [],
            Write(Event("a", 2) with { Fence = before }).Select(one => one.Cause));
        var after = before with { SeenAt = Recover("a").SeenAt };
        Assert.Empty(Write(Event("a", 2) with { Fence = after }));
    }

    [Fact]
    public void Damaged_requests_are_answered_and_write_only_the_keys_that_a_move_looks_for()
    {
        var random = new Random(1);
        var fenced = Event("b", 1) with { Fence = new(Life, default, null), Ends = 0 };
        var snapshot =
            new EntityWrite(EntityChange.Snapshot, "a"u8.ToArray(), [new(1, new byte[] { 9, 1, 2, 3, 4, 5, 6, 7, 8 })]);
        var batch = new EntityBatch(1, 2, [Event("a", 1), fenced, snapshot]).Encode();
        var query = new EntityQuery("a"u8.ToArray(), 1, 9, new(0, 9, 0, long.MaxValue)).Encode();
        for (var round = 0; round < 3_000; round++)
        {
            var (before, damaged) = (Values(), Damaged(batch));

            Assert.True(
                _group.Apply(CommandOf(damaged)) is EntitiesWritten or Rejected { Reason: RejectReason.Malformed });
            Assert.True(Read(new RecoverEntity(Tip, Damaged(query)))
                is EntityRecovered or Rejected { Reason: RejectReason.Malformed });

            Assert.Subset(
                WriteEntities.KeysOf(Tip.Memory, damaged).Select(key => Key.Of(key)).ToHashSet(),
                Values().Except(before).Select(row => row.Key).ToHashSet());
        }

        Assert.NotNull(Recover("a").Head);

        byte[] Damaged(byte[] bytes)
        {
            var copy = bytes[..(random.Next(10) == 0 ? random.Next(1, bytes.Length) : bytes.Length)];
            copy[random.Next(copy.Length)] = (byte)random.Next(256);
            return copy;
        }

        HashSet<(Key Key, Revision Revision)> Values()
        {
            using var stored = _group.Store.Snapshot();
            return [.. _group.Machine.Export(new(0), default, stored)!.Rows()
                .Select(row => (Key.Of(row.Key.Span.ToArray()), row.Revision))];
        }
    }

    private static EntityWrite Event(string id, long number) =>
        new(EntityChange.Events, Key.FromText(id).Memory, [new(number, new byte[] { (byte)number })])
        {
            Known = number - 1,
            Life = Life,
        };

    private Engine.Sessions.Command CommandOf(byte[] batch) =>
        GroupUnderTest.Of(++_requests, new WriteEntities(Tip, batch), lowWater: _requests - 1);

    private EntityRefusal[] Write(params EntityWrite[] writes) => Assert.IsType<EntitiesWritten>(
        _group.Apply(CommandOf(new EntityBatch(_requests, 0, writes).Encode()))).ReadRefusals();

    private EntityState Recover(string id) => EntityState.Decode(Assert.IsType<EntityRecovered>(
        Read(new RecoverEntity(
            Tip, new EntityQuery(Key.FromText(id).Memory, 1, long.MaxValue, null).Encode()))).Encoded);

    private KvReply Read(KvRequest request)
    {
        using var snapshot = _group.Store.Snapshot();
        return _group.Machine.Read(request, snapshot);
    }
}
