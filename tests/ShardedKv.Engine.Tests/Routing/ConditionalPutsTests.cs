using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>An earlier release logs a transaction that only compares and puts keys of one shard as a shorter command.
/// </summary>
public sealed class ConditionalPutsTests
{
    /// <summary>These bytes are in logs, and must never change.</summary>
    private const string Stored =
        "0820" + "120161" + "1A2E" + "0A051201612003" + "0A0712016220012807" + "0A081201632002320178" + "0A051201642004"
        + "0A061201611A0131" + "0A03120162";

    private static readonly Key A = Key.FromText("a");
    private static readonly Key B = Key.FromText("b");
    private static readonly Key C = Key.FromText("c");

    private static readonly Transaction Appending = new([new(A, new IfAbsent())], [Put(A, "1"), Put(B, "2")], []);

    [Fact]
    public void The_stored_command_keeps_its_bytes()
    {
        var command = CommandOf(new Transaction(
            [
                new(A, new IfAbsent()), new(B, GroupUnderTest.IfRevision(7)), new(C, GroupUnderTest.IfValue("x")),
                new(Key.FromText("d"), new IfPresent()),
            ],
            [Put(A, "1"), Put(B, "")],
            []));

        Assert.Equal(Stored, Convert.ToHexString(RequestCodec.Encode(command)));
        Assert.Equal(command, RequestCodec.Decode(Convert.FromHexString(Stored)));
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public void Replies_revisions_and_values_are_those_of_a_transaction_also_among_expired_keys(int seed)
    {
        var random = new Random(seed);
        BankBench[] benches = [new(shards: 1), new(shards: 1)];
        for (var step = 0; step < 300; step++)
        {
            KvRequest request = random.Next(3) == 0
                ? AnyPut() with { ExpiresAfter = TimeSpan.FromMilliseconds(15) }
                : new Transaction([.. Some(0, () => new Compare(AnyKey(), AnyCondition()))], [.. Some(1, AnyPut)], []);

            var shorter = benches[0].Do(request is Transaction transaction ? CommandOf(transaction) : request);
            var general = benches[1].Do(request);

            Assert.Equal(OutcomeOf(general), OutcomeOf(shorter));
            Assert.All([A, B, C], key => Assert.Equal(benches[1].Group.Get($"{key}"), benches[0].Group.Get($"{key}")));
            Array.ForEach(benches, bench => bench.Pass(10));
        }

        Key AnyKey() => new[] { A, B, C }[random.Next(3)];

        Put AnyPut() => Put(AnyKey(), $"{random.Next(2)}");

        Condition AnyCondition() => random.Next(4) switch
        {
            0 => new IfAbsent(),
            1 => GroupUnderTest.IfValue("1"),
            _ => new IfPresent(),
        };

        IEnumerable<T> Some<T>(int least, Func<T> draw) =>
            Enumerable.Range(0, random.Next(least, 4)).Select(_ => draw());
    }

    [Fact]
    public void The_command_waits_while_a_transaction_has_locked_one_of_its_later_keys()
    {
        var (bench, keys) = (new BankBench(), BankBench.KeysInLockOrder(2));
        var shard = GroupUnderTest.Configuration(1, 8).Find(keys[0].RoutingKey)!.Range;
        var free = Enumerable.Range(0, 1000).Select(number => Key.FromText($"free{number}"))
            .First(key => shard.Contains(key.RoutingKey));
        bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        bench.Ask("locker", new Transaction([], [Put(keys[0], "locker"), Put(keys[1], "locker")], []));
        bench.Settle();

        bench.Ask("appender", CommandOf(new([], [Put(free, "appender"), Put(keys[0], "appender")], [])));
        bench.Run(20);
        var whileLocked = bench.AnswerTo("appender");
        bench.IsDelayed = _ => false;
        bench.Run(1_000);

        Assert.Null(whileLocked);
        Assert.IsType<Done>(bench.AnswerTo("appender"));
        Assert.Equal("appender"u8.ToArray(), Assert.IsType<Found>(bench.Do(new Get(keys[0]))).Value.ToArray());
    }

    [Fact]
    public void A_copy_of_the_command_gets_the_first_answer_also_after_a_restart()
    {
        var group = GroupUnderTest.Serving(shards: 1);
        var command = GroupUnderTest.Of(1, CommandOf(Appending));

        var first = group.Apply(command);
        group.Reopen();
        var second = group.Apply(command);

        Assert.Equal([new Done(new Revision(2)), new Done(new Revision(2))], [first, second]);
        Assert.Equal(new Found("2"u8.ToArray(), new Revision(2)), group.Get("b"));
    }

    [Fact]
    public void A_shard_refuses_an_invalid_command_before_its_first_put()
    {
        var apart = BankBench.KeysOfShards(2);
        var (own, foreign) = (apart[0], apart[1]);
        var group = GroupUnderTest.Serving(new StoreLimits { ValueBytesMax = 1024 }, shards: 8);
        ConditionalPuts[] commands =
        [
            CommandOf(new([], [Put(own, "1"), Put(foreign, "2")], [])),
            CommandOf(new([], [Put(own, "1"), new Put(own, new byte[1025])], [])),
            CommandOf(new([], [Put(own, "1"), Put(default, "2")], [])),
            CommandOf(new([new(own, new IfAbsent())], [], [])),
            new(own, new byte[] { 0x0A, 0x7F }),
        ];

        var replies = commands.Select((command, place) => group.Apply(GroupUnderTest.Of(place + 1, command)));

        Assert.Equal(
            [
                RejectReason.SeveralShards, RejectReason.ValueBounds, RejectReason.KeyBounds, RejectReason.Malformed,
                RejectReason.Malformed,
            ],
            replies.Select(reply => Assert.IsType<Rejected>(reply).Reason).ToArray());
        Assert.IsType<NotFound>(group.Get($"{own}"));
    }

    private static Put Put(Key key, string value) => new(key, Encoding.UTF8.GetBytes(value));

    /// <returns>The key whose comparison has failed, or else the reply to the last put.</returns>
    private static object OutcomeOf(KvReply reply) => reply switch
    {
        TransactionDone done => (object?)done.Conflict ?? done.Replies[^1],
        StepDone done when StepResult.Of(done) is var result =>
            (object?)result.Conflict ?? result.Replies[^1].ToReply(),
        _ => reply,
    };

    /// <summary>Encodes a transaction's comparisons and puts as the release 779c931f does.</summary>
    private static ConditionalPuts CommandOf(Transaction transaction)
    {
        PutsPart[] parts =
        [
            .. transaction.If.Select(test => new PutsPart(test.Key.Memory, default, ConditionView.Of(test.Condition))),
            .. transaction.Then.Select(put => new PutsPart(put.Key.Memory, put.Operands.Value, default)),
        ];
        var bytes = new byte[parts.Sum(part => WireWriter.SizeOfMessage(SizeOf(part)))];
        var writer = new WireWriter(bytes);
        foreach (var part in parts)
        {
            writer.Message(1, SizeOf(part));
            writer.Bytes(2, part.Key.Span);
            writer.Bytes(3, part.Value.Span);
            part.Condition.Write(ref writer);
        }

        return new ConditionalPuts(Key.Of(parts[0].Key), bytes);

        static int SizeOf(PutsPart part) =>
            WireWriter.SizeOfBytes(part.Key.Length) + WireWriter.SizeOfBytes(part.Value.Length) + part.Condition.Size;
    }
}
