using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Gets that are answered on the caller's thread, while a transaction is under way.</summary>
public sealed class ReadFromMemoryTests
{
    private static readonly Key[] Keys = KeysInLockOrder(2);

    private readonly BankBench _bench = new();

    [Fact]
    public void A_key_that_a_transaction_has_locked_is_not_read_from_memory()
    {
        _bench.Do(new Put(Keys[0], "old"u8.ToArray()));
        Assert.Equal("old"u8, Assert.IsType<Found>(Read(Keys[0])).Value.Span);

        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("both", new Transaction([], [.. Keys.Select(key => new Put(key, "new"u8.ToArray()))], []));
        _bench.Settle();
        Assert.Equal(1, _bench.LockedKeys);
        Assert.Null(Read(Keys[0]));

        _bench.IsDelayed = _ => false;
        _bench.Settle();
        Assert.Equal("new"u8, Assert.IsType<Found>(Read(Keys[0])).Value.Span);
    }

    private KvReply? Read(Key key)
    {
        using var snapshot = new AllResident(_bench.Group.Store.Snapshot());
        return _bench.Group.Machine.ServeFromMemory(new Get(key), snapshot, LogIndex.Zero, _bench.Group.Now, null);
    }

    private sealed class AllResident(IStoreSnapshot store) : IResidentSnapshot
    {
        public LogPosition Applied => store.Applied;

        public bool IsIncomplete => false;

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => store.TryGet(key, out value);

        public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
            ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) => store.Scan(first, end);

        public void Dispose() => store.Dispose();
    }
}
