using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

public sealed class TransactionTests
{
    private static readonly Key A = Key.Of(new byte[] { 0, 0xFF });
    private static readonly Key B = Key.FromText("b");
    private static readonly Key C = Key.FromText("c");

    [Fact]
    public async Task It_is_answered_over_http_as_in_the_process()
    {
        var inProcess = new KvTestRegion();
        await using var node = await StoreInProcess.StartAsync(1);
        node.Region = new KvTestRegion();
        using var client = new KvClient(new KvClientOptions([node.Address]));
        var value = new byte[] { 1, 0xFE };
        Transaction[] transactions =
        [
            new([], [new Put(A, value) { ExpiresAfter = TimeSpan.FromHours(1) }, new Get(A), new Get(B), new Increment(B, 5), new PutHash(C, value), new Append(A, value)], []),
            new([new(A, new IfPresent()), new(B, new IfValue("5"u8.ToArray())), new(C, new IfRevision(new Revision(99)))], [new Delete(B)], [new Get(C), new CompareAndSet(B, new IfAbsent(), value)]),
            new([new(A, new IfAbsent())], [new Delete(B)], []),
            new([new(B, new IfPresent())], [new CompareAndDelete(B, new IfValue("5"u8.ToArray())), new Expire(C, null)], []),
            new([], [new Put(B, value), new Increment(A)], []),
            new([], [], []),
            new([], [new Put(B, value), new GetAndDelete(B), new GetAndDelete(B)], []),
            new([new(B, new IfAbsent())], [new Put(B, value), new Get(C)], []) { OutcomeOnly = true },
            new([new(B, new IfAbsent())], [], [new Delete(B)]) { OutcomeOnly = true },
        ];

        foreach (var transaction in transactions)
        {
            var expected = await inProcess.AskAsync(transaction);
            Assert.Equal(expected with { Mark = null }, (await client.AskAsync(transaction)).Reply);
        }

        Assert.Equal(A, Assert.IsType<TransactionRefused>((await client.AskAsync(transactions[4])).Reply).Key);
        Assert.Equal(A, Assert.IsType<TransactionDone>((await client.AskAsync(transactions[2])).Reply).Conflict);
        Assert.Equal(await inProcess.AskAsync(new GetAndDelete(A)), (await client.AskAsync(new GetAndDelete(A))).Reply);
        Assert.IsType<NotFound>((await client.AskAsync(new GetAndDelete(A))).Reply);
    }

    [Fact]
    public async Task A_session_reads_what_its_transaction_wrote()
    {
        await using var node = await StoreInProcess.StartAsync(1);
        node.Region = new KvTestRegion();
        using var client = new KvClient(new KvClientOptions([node.Address]));

        var answer = await client.AskAsync(new Transaction([], [new Put(A, default), new Put(B, default), new Put(C, default)], []));

        var seen = Assert.IsType<TransactionDone>(answer.Reply).Seen;
        Assert.Equal(answer.SessionToken, seen.ToText());
        Assert.NotEmpty(seen.Marks);
        Assert.IsType<Found>((await client.AskAsync(new Get(B) { Tier = ReadTier.Session(seen) })).Reply);
    }

    [Fact]
    public async Task When_a_node_does_not_know_the_outcome_the_next_one_is_asked_under_the_same_key()
    {
        await using var first = await ControllerInProcess.StartAsync();
        await using var second = await ControllerInProcess.StartAsync();
        var done = new TransactionDone(null, [new Done(new Revision(1))]);
        first.Ask = _ => new OutcomeUnknown("a shard did not answer in time");
        second.Ask = _ => done;
        using var client = new KvClient(new KvClientOptions([first.Address, second.Address]));

        var answer = await client.AskAsync(new Transaction([], [new Put(A, default)], []));

        Assert.Equal(done, answer.Reply);
        Assert.Equal((1, 1), (first.Requests.Length, second.Requests.Length));
        Assert.NotNull(((Transaction)first.Requests[0]).Id);
        Assert.Equal(((Transaction)first.Requests[0]).Id, ((Transaction)second.Requests[0]).Id);
    }
}
