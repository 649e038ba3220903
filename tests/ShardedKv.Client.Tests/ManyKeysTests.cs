using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

public sealed class ManyKeysTests
{
    private static readonly PutMany Puts = new([new Put(Key.FromText("a"), default), new Put(Key.FromText("b"), default)]);
    private static readonly Done First = new(new Revision(1));
    private static readonly Done Second = new(new Revision(2));

    [Fact]
    public async Task Bytes_of_any_kind_come_back_at_their_places()
    {
        await using var store = await StoreInProcess.StartAsync(4);
        using var client = new KvClient(new KvClientOptions([store.Address]));
        var random = new Random(20);
        Put[] puts = [.. Enumerable.Range(0, 300).Select(_ => new Put(Key.Of(Bytes(1 + random.Next(3))), Bytes(random.Next(9))))];

        var put = Assert.IsType<ManyAnswered>((await client.AskAsync(new PutMany([.. puts, new Put(puts[0].Key, puts[0].Value) { ExpiresAfter = TimeSpan.FromHours(1) }]))).Reply);
        var answer = await client.AskAsync(new GetMany([.. puts.Select(one => one.Key), Key.FromText("absent")]) { Tier = ReadTier.Lease });

        var got = Assert.IsType<ManyAnswered>(answer.Reply);
        Assert.All(put.Replies, reply => Assert.IsType<Done>(reply));
        var last = puts.Append(puts[0]).GroupBy(one => one.Key).ToDictionary(key => key.Key, key => Convert.ToHexString(key.Last().Value.Span));
        Assert.Equal(puts.Select(one => last[one.Key]), got.Replies.SkipLast(1).Select(reply => Convert.ToHexString(Assert.IsType<Found>(reply).Value.Span)));
        Assert.InRange(Assert.IsType<Found>(got.Replies[0]).ExpiresIn!.Value, TimeSpan.FromMinutes(59), TimeSpan.FromHours(1));
        Assert.IsType<NotFound>(got.Replies[^1]);
        Assert.Equal(answer.SessionToken, got.Seen.ToText());

        byte[] Bytes(int length)
        {
            var bytes = new byte[length];
            random.NextBytes(bytes);
            return bytes;
        }
    }

    [Fact]
    public async Task Puts_are_sent_again_under_one_key_until_every_outcome_is_known()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Ask = before => before switch
        {
            0 => new ManyAnswered([First, new OutcomeUnknown("the deadline passed")]),
            1 => new ManyAnswered([First, new Unavailable("no leader")]),
            _ => new ManyAnswered([First, Second]),
        };
        using var client = new KvClient(new KvClientOptions([node.Address]));

        var answer = await client.AskAsync(Puts);

        Assert.Equal((KvReply[])[First, Second], Assert.IsType<ManyAnswered>(answer.Reply).Replies);
        Assert.Equal(3, node.Requests.Length);
        Assert.Single(node.Requests.Select(request => ((PutMany)request).Id).Distinct());
    }

    [Fact]
    public async Task Keys_that_one_node_cannot_answer_are_asked_of_the_next()
    {
        await using var first = await ControllerInProcess.StartAsync();
        await using var second = await ControllerInProcess.StartAsync();
        var found = new Found("\"status\":503"u8.ToArray(), new Revision(1));
        first.Ask = _ => new ManyAnswered([found, new Unavailable("no leader")]);
        second.Ask = _ => new ManyAnswered([found, new NotFound()]);
        using var client = new KvClient(new KvClientOptions([first.Address, second.Address]));

        var answer = await client.AskAsync(new GetMany([Key.FromText("a"), Key.FromText("b")]));

        Assert.IsType<NotFound>(Assert.IsType<ManyAnswered>(answer.Reply).Replies[1]);
        Assert.Equal((1, 1), (first.Requests.Length, second.Requests.Length));
    }

    [Fact]
    public async Task What_nobody_can_answer_now_is_said_at_its_place()
    {
        await using var node = await ControllerInProcess.StartAsync();
        await using var other = await ControllerInProcess.StartAsync();
        node.Ask = other.Ask = _ => new ManyAnswered([First, new Unavailable("no leader")]);
        using var client = new KvClient(new KvClientOptions([node.Address, other.Address]));

        var answer = await client.AskAsync(Puts);

        Assert.Equal((KvReply[])[First, new Unavailable("no leader")], Assert.IsType<ManyAnswered>(answer.Reply).Replies);
    }

    [Fact]
    public async Task An_id_or_a_lock_token_of_one_put_is_refused_before_anything_is_sent()
    {
        using var client = new KvClient(new KvClientOptions([new Uri("http://127.0.0.1:1")]));

        await Assert.ThrowsAsync<ArgumentException>(() => client.AskAsync(new PutMany([Puts.Puts[0] with { Id = RequestId.FromText("a") }])));
        var fenced = Puts.Puts[0] with { Holding = new LockToken(Puts.Key, 1) };
        await Assert.ThrowsAsync<ArgumentException>(() => client.AskAsync(new PutMany([fenced])));
        await Assert.ThrowsAsync<ArgumentException>(() => client.AskAsync(new Batch([fenced])));
    }
}
