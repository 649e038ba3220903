using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Requests;

/// <summary>What requests declare about themselves.</summary>
public sealed class FootprintTests
{
    private static readonly Key A = Key.FromText("a");
    private static readonly Key B = Key.FromText("b");
    private static readonly Key C = Key.FromText("c");
    private static readonly byte[] Value = [1];

    [Fact]
    public void A_write_whose_reply_reveals_the_value_also_reads()
    {
        Assert.Equal([Touch.OfKey(A, Access.Read)], new Get(A).Footprint);
        Assert.Equal([Touch.OfKey(A, Access.Write)], new Put(A, Value).Footprint);
        Assert.Equal([Touch.OfKey(A, Access.ReadWrite)], new CompareAndSet(A, new IfAbsent(), Value).Footprint);
        Assert.All(
            RequestTypes.Operations.Where(type => type.Gives != ReplyShape.Revision || type.Has(OperandKinds.Condition)),
            type => Assert.True(type.Access.HasFlag(Access.Read), type.Name));
    }

    [Fact]
    public void A_transaction_names_its_comparisons_both_branches_and_the_lock_of_its_token()
    {
        var transaction = new Transaction([new Compare(A, new IfPresent())], [new Put(B, Value)], [new Get(C)])
        {
            Holding = new LockToken(A, 1),
        };

        Assert.Equal(
            [
                Touch.OfKey(A, Access.Read), Touch.OfKey(B, Access.Write), Touch.OfKey(C, Access.Read),
                Touch.OfLock(A, Access.Read),
            ],
            transaction.Footprint);
    }

    [Fact]
    public void Requests_for_several_keys_name_each_of_them()
    {
        Touch[] writes = [Touch.OfKey(A, Access.Write), Touch.OfKey(B, Access.Write)];

        Assert.Equal(writes, new Batch([new Put(A, Value), new Delete(B)]).Footprint);
        Assert.Equal(writes, new PutMany([new Put(A, Value), new Put(B, Value)]).Footprint);
        Assert.Equal([Touch.OfKey(A, Access.Read), Touch.OfKey(B, Access.Read)], new GetMany([A, B]).Footprint);
    }

    [Fact]
    public void Scans_and_watches_name_their_range_and_lock_requests_their_lock()
    {
        var range = KeyRange.Prefix(A);

        Assert.Equal([Touch.OfRange(range, Access.Read)], new Scan(range).Footprint);
        Assert.Equal([Touch.OfRange(range, Access.Read)], new Watch(range).Footprint);
        Assert.Equal([Touch.OfLock(A, Access.Read)], new GetLock(A).Footprint);
        Assert.Equal([Touch.OfLock(A, Access.ReadWrite)], new ReleaseLock(A, LockHolder.FromText("h")).Footprint);
    }

    [Fact]
    public void Every_operation_keeps_the_operands_that_it_declares_and_no_others()
    {
        var all = new Operands(Value, new IfAbsent(), TimeSpan.FromSeconds(1), 7);

        Assert.All(RequestTypes.Operations, type =>
        {
            var request = type.Create!(A, all);
            var declared = new Operands(
                type.Has(OperandKinds.Value) ? all.Value : default,
                type.Has(OperandKinds.Condition) ? all.Condition : null,
                type.Has(OperandKinds.Expiry) ? all.ExpiresAfter : null,
                type.Has(OperandKinds.Number) ? all.Number : 0);

            Assert.Same(type, request.Type);
            Assert.Same(type, RequestTypes.Of((long)type.Kind));
            Assert.Equal((A, declared), (request.Key, request.Operands));
            Assert.Equal(type.Access.HasFlag(Access.Write), request.IsWrite);
        });
    }
}
