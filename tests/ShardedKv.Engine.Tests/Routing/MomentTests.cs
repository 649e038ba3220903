using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Keys of several shards are read as they all were at one moment, while transactions write them.</summary>
public sealed class MomentTests
{
    private static readonly Key[] Keys = KeysOfShards(3);

    private readonly BankBench _bench = new();

    /// <summary>Each read finds another transfer done since the last one, so that only a transaction can end this.</summary>
    [Fact]
    public void Many_keys_are_read_at_one_moment_though_they_never_rest()
    {
        var (a, b, absent) = (Keys[0], Keys[1], Keys[2]);
        _bench.Do(new Transaction([], [new Put(a, "0"u8.ToArray()), new Put(b, "0"u8.ToArray())], []));

        _bench.Ask("reader", new GetMany([a, b, absent, a]));
        var transfers = 0;
        for (var step = 0; _bench.AnswerTo("reader") is null; step++)
        {
            Assert.True(step < 10_000, "the reader has no answer");
            if (_bench.AnswerTo("writer") is not null || transfers == 0)
            {
                _bench.Ask("writer", new Transaction([], [new Increment(a, 1), new Increment(b, -1)], []));
                transfers++;
            }

            _bench.Step();
            _bench.Pass(1);
        }

        var seen = Texts(_bench.AnswerTo("reader")!);
        Assert.True(transfers > 1);
        Assert.Equal((0, seen[0], ""), (long.Parse(seen[0]) + long.Parse(seen[1]), seen[3], seen[2]));
    }

    [Fact]
    public void Keys_that_rest_are_confirmed_by_one_current_read_although_their_shards_are_busy()
    {
        _bench.Do(new Increment(Keys[0]));
        var neighbor = NeighborOf(Keys[1]);
        _bench.Do(new Increment(neighbor));

        var rounds = ReadWith(new Increment(neighbor), new Increment(neighbor));

        Assert.Equal([true, false], rounds.Select(round => round.Tier.AnyReplica));
        Assert.Equal(["1", ""], Texts(_bench.AnswerTo("reader")!));
    }

    [Fact]
    public void A_key_that_has_come_and_gone_between_two_reads_is_read_again()
    {
        _bench.Do(new Increment(NeighborOf(Keys[1])));

        Assert.Equal(3, ReadWith(new Increment(Keys[1]), new Delete(Keys[1])).Count);
    }

    [Fact]
    public void Keys_of_an_empty_store_need_no_locks() => Assert.Equal(2, ReadWith().Count);

    [Fact]
    public void A_reader_whose_key_stays_locked_goes_on_as_a_transaction()
    {
        var (a, b) = (Keys[0], Keys[1]);
        Lock(a, b);
        var prepares = 0;
        _bench.IsLost = request =>
        {
            prepares += request is TransactionStep { Kind: StepKind.Prepare } ? 1 : 0;
            return request is TransactionStep { Kind: StepKind.Commit };
        };

        _bench.Ask("reader", new GetMany([a, b]));
        Run(milliseconds: 300);

        Assert.NotEqual(0, prepares);
        _bench.IsLost = _ => false;
        Run(milliseconds: 1_500);
        Assert.Equal(["1", "-1"], Texts(_bench.AnswerTo("reader")!));
    }

    [Fact]
    public void A_reader_whose_transaction_a_shard_has_finished_by_itself_reads_again()
    {
        var (a, b) = (Keys[0], Keys[1]);
        Lock(a, b);
        _bench.Ask("reader", new GetMany([a, b]), deadline: TimeSpan.FromSeconds(20));
        Run(milliseconds: 300);

        // The writer's part is resolved; of the reader's only what the leader sends, which has an id.
        TransactionStep? lost = null;
        _bench.IsLost = request => _bench.AnswerTo("writer") is not null && request is TransactionStep { Kind: StepKind.Resolve, Id: null } step && (lost ??= step) is not null;
        Run(milliseconds: 4_000);
        Assert.Equal((true, null), (lost is not null, _bench.AnswerTo("reader")));
        _bench.IsLost = _ => false;
        Run(milliseconds: 1_500);

        Assert.Equal(["1", "-1"], Texts(_bench.AnswerTo("reader")!));
    }

    [Fact]
    public void Values_that_are_too_large_for_a_transaction_are_read_once_the_lock_is_gone()
    {
        var (a, b, large) = (Keys[0], Keys[1], Keys[2]);
        var value = new string('x', 900_000);
        _bench.Do(new Put(large, Encoding.UTF8.GetBytes(value)));
        Lock(a, b);

        _bench.Ask("reader", new GetMany([a, b, large, large, large]));
        Run(milliseconds: 300);
        _bench.IsLost = _ => false;
        Run(milliseconds: 1_500);

        Assert.Equal(["1", "-1", value, value, value], Texts(_bench.AnswerTo("reader")!));
    }

    /// <summary>Reads the first two keys, and makes these writes after the first round.</summary>
    /// <returns>One request of each round.</returns>
    private List<GetShardKeys> ReadWith(params KvWrite[] writes)
    {
        List<GetShardKeys> rounds = [];
        _bench.Ask("reader", new GetMany([Keys[0], Keys[1]]));
        while (_bench.AnswerTo("reader") is null)
        {
            var round = _bench.UnderWay.ToHashSet<KvRequest>(ReferenceEqualityComparer.Instance);
            rounds.Add(Assert.IsType<GetShardKeys>(round.First()));
            _bench.IsDelayed = request => !round.Contains(request);
            _bench.Settle();
            _bench.IsDelayed = request => !request.IsWrite;
            Array.ForEach(rounds.Count == 1 ? writes : [], write => _bench.Do(write));
        }

        return rounds;
    }

    /// <summary>A transfer has locked one of the two. Its commit is lost, and is sent again after a second.</summary>
    private void Lock(Key a, Key b)
    {
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("writer", new Transaction([], [new Increment(a, 1), new Increment(b, -1)], []));
        Run(milliseconds: 10);
    }

    private void Run(int milliseconds)
    {
        for (var passed = 0; passed < milliseconds; passed += 10)
        {
            while (_bench.Step())
            {
            }

            _bench.Pass(10);
        }
    }
}
