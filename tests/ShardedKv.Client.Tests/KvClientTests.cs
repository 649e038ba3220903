using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using ShardedKv.Actors.Status;
using ShardedKv.Testing.Servers;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Tests;

public class KvClientTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(300);
    private static readonly Key K = Key.FromText("k");
    private static readonly Append Write = new(K, "v"u8.ToArray());
    private static readonly OutcomeUnknown Open = new("the deadline passed");

    [Fact]
    public async Task A_write_whose_outcome_is_open_is_sent_again_to_another_node_under_the_same_key()
    {
        await using var first = await ControllerInProcess.StartAsync();
        await using var second = await ControllerInProcess.StartAsync();
        first.Ask = _ => Open;
        second.Ask = _ => new Done(new Revision(7));

        var answer = await AskAsync(Write, Patience, null, first.Address, second.Address);

        Assert.Equal(new Done(new Revision(7)), answer.Reply);
        Assert.Null(answer.IdempotencyKey);
        RequestId?[] ids = [.. first.Requests.Concat(second.Requests).Select(request => ((Append)request).Id)];
        Assert.Equal(2, ids.Length);
        Assert.NotNull(ids[0]);
        Assert.Equal(ids[0], ids[1]);
    }

    /// <summary>The shard keeps two answers at most. A client that sent each write under a key of its own, and no more, would be refused from the third on.</summary>
    [Fact]
    public async Task However_many_writes_a_client_sends_no_shard_is_full_of_their_answers()
    {
        await using var store = await StoreInProcess.StartAsync(1, limits: new StoreLimits { SessionsMax = 2 });
        using var client = new KvClient(new KvClientOptions([store.Address]) { Timeout = Patience });

        for (var write = 1; write <= 20; write++)
        {
            Assert.Equal(new Done(new Revision(write)), (await client.AskAsync(Write)).Reply);
        }

        Assert.IsType<BatchDone>((await client.AskAsync(new Batch([Write, new Get(K)]))).Reply);
        Assert.Equal(new Done(new Revision(22)), (await client.AskAsync(Write, new AskOptions { IdempotencyKey = "theirs" })).Reply);
        Assert.Equal(new Done(new Revision(23)), (await client.AskAsync(Write)).Reply);
        Assert.Equal(new Done(new Revision(22)), (await client.AskAsync(Write, new AskOptions { IdempotencyKey = "theirs" })).Reply);
    }

    /// <summary>Its caller may ask for it in half an hour: it must not be among what is said to be answered.</summary>
    [Fact]
    public async Task A_write_whose_outcome_stays_open_can_be_asked_for_after_many_others()
    {
        await using var store = await StoreInProcess.StartAsync(1);
        using var client = new KvClient(new KvClientOptions([store.Address]) { Timeout = Patience });
        using var patience = new CancellationTokenSource();
        KvRequest? held = null;
        store.Instead = request =>
        {
            held = request;
            patience.Cancel();
            return Open;
        };
        var open = await Assert.ThrowsAsync<WriteCanceledException>(() => client.AskAsync(Write, cancellation: patience.Token));
        store.Instead = _ => null;
        var first = await store.AskAsync(held!);
        for (var write = 0; write < 3; write++)
        {
            await client.AskAsync(Write);
        }

        var again = await client.AskAsync(Write, new AskOptions { IdempotencyKey = open.IdempotencyKey });

        Assert.Equal(new Done(new Revision(1)), first);
        Assert.Equal(first, again.Reply);
        Assert.Equal("vvvv@v4", store.Text("k"));
    }

    [Fact]
    public async Task A_lost_answer_is_asked_for_at_a_node_that_another_knows()
    {
        using var lost = new ScriptedServer("HTTP/1.1 20");
        await using var known = await ControllerInProcess.StartAsync();
        await using var node = await ControllerInProcess.StartAsync();
        known.Ask = _ => Open;
        known.Status = _ => ClusterStatus.Unknown with { Nodes = [new NodeRow("n3", node.HttpAddress, null, true, false)] };
        node.Ask = _ => new Done(new Revision(1));

        var answer = await AskAsync(Write, Patience, "once", lost.Address, known.Address);

        Assert.Equal(new Done(new Revision(1)), answer.Reply);
        Assert.Contains("Idempotency-Key: once\r\n", lost.Received, StringComparison.Ordinal);
        Assert.Equal(RequestId.FromText("once"), ((Append)Assert.Single(node.Requests)).Id);
    }

    /// <summary>Nothing was done at that attempt; of the one before it says nothing.</summary>
    [Fact]
    public async Task Once_the_outcome_is_open_a_refusal_for_now_does_not_close_it()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Ask = before => before switch
        {
            0 => Open,
            1 => new Busy(TimeSpan.FromSeconds(1)),
            2 => new ReadOnly("no room"),
            _ => new NotFound(),
        };

        var answer = await AskAsync(Write, Patience, null, node.Address);

        Assert.Equal(new NotFound(), answer.Reply);
        Assert.Equal(4, node.Requests.Length);
    }

    [Fact]
    public async Task How_long_a_key_stays_goes_there_and_comes_back()
    {
        await using var node = await ControllerInProcess.StartAsync();
        KvWrite[] writes =
        [
            new Put(K, default) { ExpiresAfter = TimeSpan.FromMilliseconds(1500) },
            new CompareAndSet(K, new IfAbsent(), default) { ExpiresAfter = TimeSpan.FromDays(36_525) },
            new Expire(K, TimeSpan.FromSeconds(7)),
            new Expire(K, null),
        ];
        node.Ask = _ => new Done(new Revision(1));
        foreach (var write in writes)
        {
            Assert.Equal(new Done(new Revision(1)), (await AskAsync(write, Patience, null, node.Address)).Reply);
        }

        node.Ask = _ => new Found(default, new Revision(1)) { ExpiresIn = TimeSpan.FromMilliseconds(1234) };
        var found = Assert.IsType<Found>((await AskAsync(new Get(K), Patience, null, node.Address)).Reply);
        var refused = await AskAsync(new Expire(K, TimeSpan.Zero), Patience, null, node.Address);

        Assert.Equal(writes.Select(Text), node.Requests.SkipLast(1).Select(Text));
        Assert.Equal(TimeSpan.FromMilliseconds(1234), found.ExpiresIn);
        Assert.Equal(RejectReason.ExpiryBounds, Assert.IsType<Rejected>(refused.Reply).Reason);

        static string Text(KvRequest request) => request switch
        {
            Put put => $"put {put.ExpiresAfter}",
            CompareAndSet set => $"cas {set.Condition} {set.ExpiresAfter}",
            Expire expire => $"expire {expire.After}",
            _ => request.ToString(),
        };
    }

    /// <summary>A drained node, as one that is away, is no reason to fail while another serves.</summary>
    [Fact]
    public async Task A_node_that_holds_nothing_and_one_that_is_away_are_passed_over_by_reads_and_writes()
    {
        await using var drained = await ControllerInProcess.StartAsync();
        await using var serving = await ControllerInProcess.StartAsync();
        drained.Ask = _ => new Unavailable("n2 was drained and holds nothing");
        serving.Ask = before => before == 0 ? new Found("v"u8.ToArray(), new Revision(3)) : new Done(new Revision(4));

        var read = await AskAsync(new Get(K), Patience, null, FreePorts.Closed(), drained.Address, serving.Address);
        var written = await AskAsync(Write, Patience, null, FreePorts.Closed(), drained.Address, serving.Address);

        Assert.Equal(new Revision(3), Assert.IsType<Found>(read.Reply).Revision);
        Assert.Equal(new Done(new Revision(4)), written.Reply);
        Assert.Equal(2, drained.Requests.Length);
    }

    [Fact]
    public async Task What_is_known_not_to_be_done_is_asked_of_each_node_once_and_told_in_the_nodes_words()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Ask = _ => new Unavailable("no leader");

        var answer = await AskAsync(Write, Patience, null, node.Address, FreePorts.Closed());
        var nobody = await AskAsync(Write, Soon, null, FreePorts.Closed());

        Assert.Equal((new Unavailable("no leader"), "Unavailable: no leader"), (answer.Reply, answer.Problem?.ToString()));
        Assert.Single(node.Requests);
        Assert.StartsWith("no node can be reached: http://127.0.0.1:", Assert.IsType<Unavailable>(nobody.Reply).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_bound_that_was_reached_is_told_with_the_time_to_wait()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Ask = _ => new Busy(TimeSpan.FromSeconds(60));

        Assert.Equal(new Busy(TimeSpan.FromSeconds(60)), (await AskAsync(Write, Patience, null, node.Address)).Reply);
    }

    [Fact]
    public async Task At_the_end_of_its_time_a_write_is_unknown_and_names_the_key_to_go_on_with()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Ask = _ => Open;

        var answer = await ShortTimeout.RunAsync(timeout => AskAsync(Write, timeout, "once", node.Address), WasNotSent);

        Assert.True(Assert.IsType<OutcomeUnknown>(answer.Reply).MaySendAgain);
        Assert.Equal("once", answer.IdempotencyKey);
    }

    [Fact]
    public async Task A_node_that_takes_a_request_and_says_nothing_costs_no_more_than_the_time_that_was_given()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        var read = await AskInTimeAsync(new Get(K), Soon);
        var written = await ShortTimeout.RunAsync(timeout => AskInTimeAsync(Write, timeout), WasNotSent);

        Assert.IsType<Unavailable>(read.Reply);
        Assert.False(Assert.IsType<OutcomeUnknown>(written.Reply).MaySendAgain);

        // The margin is for a busy machine, and is less than the client's default timeout.
        Task<KvAnswer> AskInTimeAsync(KvRequest request, TimeSpan timeout) =>
            AskAsync(request, timeout, null, AddressOf(silent)).WaitAsync(timeout + TimeSpan.FromSeconds(8));
    }

    /// <summary>The node's own default is ten seconds. It gets less than the caller, so that its answer is in time.
    /// </summary>
    [Fact]
    public async Task A_node_is_told_how_much_time_it_has()
    {
        using var server = new ScriptedServer("HTTP/1.1 200 OK\r\nETag: \"1\"\r\nContent-Length: 0\r\n\r\n");

        await AskAsync(new Get(K), TimeSpan.FromSeconds(14), null, server.Address);

        var told = Regex.Match(server.Received, "&timeout=([0-9]+)ms").Groups[1].Value;
        Assert.InRange(int.Parse(told), 10_001, 13_700);
    }

    /// <summary>A node that stands still keeps its connections. Whoever is at work for longer says that it lives.</summary>
    [Fact]
    public async Task Another_node_answers_within_seconds_when_the_first_stands_still()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var store = await StoreInProcess.StartAsync(4);
        using var client = new KvClient(new KvClientOptions([AddressOf(silent), store.Address]));
        var began = TimeProvider.System.GetTimestamp();

        var written = await client.AskAsync(new Put(K, "value"u8.ToArray()));

        Assert.IsType<Done>(written.Reply);
        Assert.InRange(TimeProvider.System.GetElapsedTime(began), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(9));
    }

    /// <summary>"It may be done" would be a lie, and one that costs its reader time.</summary>
    [Fact]
    public async Task A_write_that_waits_for_a_connection_until_its_end_was_not_sent()
    {
        using var full = new TcpListener(IPAddress.Loopback, 0);
        full.Start(backlog: 1);
        var address = AddressOf(full);
        using TcpClient one = new(), two = new();
        await one.ConnectAsync(address.Host, address.Port);
        await two.ConnectAsync(address.Host, address.Port);

        var answer = await AskAsync(Write, Soon, null, address);

        Assert.IsType<Unavailable>(answer.Reply);
    }

    [Fact]
    public async Task Who_gives_a_write_up_is_told_its_key()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var client = new KvClient(new KvClientOptions([AddressOf(silent)]));
        using var patience = new CancellationTokenSource(Soon);

        var canceled = await Assert.ThrowsAsync<WriteCanceledException>(() => client.AskAsync(Write, cancellation: patience.Token));
        await Assert.ThrowsAsync<TaskCanceledException>(() => client.AskAsync(new Get(K), cancellation: patience.Token));

        Assert.Equal(32, canceled.IdempotencyKey.Length);
    }

    /// <summary>A cluster some of whose nodes run an older program. Without a key it is never sent twice.</summary>
    [Fact]
    public async Task Where_keys_are_not_known_yet_a_write_is_sent_once_without_unless_one_was_asked_for()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Ask = before => before == 1 ? Open : new Rejected(RejectReason.FeatureLevel, "too old");

        var without = await AskAsync(Write, Patience, null, node.Address);
        var asked = await AskAsync(Write, Patience, "once", node.Address);

        Assert.IsType<OutcomeUnknown>(without.Reply);
        Assert.Null(without.IdempotencyKey);
        Assert.Equal(new Rejected(RejectReason.FeatureLevel, "too old"), asked.Reply);
        Assert.Equal([true, false, true], node.Requests.Select(request => ((Append)request).Id is not null));
    }

    [Theory, InlineData("."), InlineData("a/../b"), InlineData("%2F/%00"), InlineData("\0"), InlineData("?x=1#y"), InlineData("ключ"), InlineData("@dave")]
    public async Task Every_request_does_to_any_key_what_it_does_in_a_process(string text)
    {
        await using var store = await StoreInProcess.StartAsync(4);
        using var client = new KvClient(new KvClientOptions([store.Address]));
        var key = Key.FromText(text);
        byte[] value = [0, 13, 10, 255];

        Assert.IsType<NotFound>((await client.AskAsync(new Get(key))).Reply);
        Assert.Equal(new Done(new Revision(1)), (await client.AskAsync(new Put(key, value))).Reply);
        Assert.Equal(new Done(new Revision(2)), (await client.AskAsync(new Append(key, "x"u8.ToArray()))).Reply);
        Assert.Equal(
            new ConditionFailed(new PresentValue(new Revision(2), (byte[])[.. value, (byte)'x'])),
            (await client.AskAsync(new CompareAndSet(key, new IfRevision(new Revision(1)), value))).Reply);
        Assert.IsType<ConditionFailed>((await client.AskAsync(new CompareAndSet(key, new IfAbsent(), value))).Reply);
        Assert.IsType<Done>((await client.AskAsync(new CompareAndSet(key, new IfValue((byte[])[.. value, (byte)'x']), "foo"u8.ToArray()))).Reply);
        Assert.Equal("foo", Encoding.UTF8.GetString(Assert.IsType<Replaced>((await client.AskAsync(new PutHash(key, "bar"u8.ToArray()))).Reply).Previous.Span));
        Assert.Equal("3214735720", store.Text(text).Split('@')[0]);
        Assert.Equal(3214735700, Assert.IsType<Counted>((await client.AskAsync(new Increment(key, -20))).Reply).Value);
        Assert.Equal(RejectReason.NumberRange, Assert.IsType<Rejected>((await client.AskAsync(new Increment(key, long.MaxValue))).Reply).Reason);
        Assert.IsType<Done>((await client.AskAsync(new CompareAndSet(key, new IfPresent(), "foo"u8.ToArray()))).Reply);
        var word = Assert.IsType<Rejected>((await client.AskAsync(new Increment(key))).Reply);
        Assert.Equal(RejectReason.NotANumber, word.Reason);
        Assert.StartsWith("the key's value is 'foo'", word.Detail, StringComparison.Ordinal);
        Assert.IsType<ConditionFailed>((await client.AskAsync(new CompareAndDelete(key, new IfRevision(new Revision(1))))).Reply);
        Assert.IsType<ConditionFailed>((await client.AskAsync(new CompareAndDelete(key, new IfAbsent()))).Reply);
        Assert.IsType<Done>((await client.AskAsync(new CompareAndDelete(key, new IfValue("foo"u8.ToArray())))).Reply);
        Assert.IsType<ConditionFailed>((await client.AskAsync(new CompareAndSet(key, new IfPresent(), "foo"u8.ToArray()))).Reply);
        Assert.IsType<NotFound>((await client.AskAsync(new CompareAndDelete(key, new IfPresent()))).Reply);
        var batch = Assert.IsType<BatchDone>((await client.AskAsync(new Batch(
        [
            new Get(key), new Put(key, value), new Get(key), new Increment(key), new CompareAndSet(key, new IfValue(value), "4"u8.ToArray()), new Increment(key, -5), new PutHash(key, value),
            new CompareAndDelete(key, new IfAbsent()), new Expire(key, TimeSpan.FromMinutes(1)), new CompareAndDelete(key, new IfPresent()),
        ]))).Reply).Replies;
        Assert.Equal(
            [
                typeof(NotFound), typeof(Done), typeof(Found), typeof(Rejected), typeof(Done), typeof(Counted), typeof(Replaced), typeof(ConditionFailed), typeof(Done), typeof(Done),
            ],
            batch.Select(reply => reply.GetType()));
        Assert.Equal(value, ((Found)batch[2]).Value.ToArray());
        Assert.Equal((RejectReason.NotANumber, -1), (((Rejected)batch[3]).Reason, ((Counted)batch[5]).Value));
        Assert.Equal("absent", store.Text(text));
        await client.AskAsync(new Put(key, value));
        Assert.IsType<Done>((await client.AskAsync(new Delete(key))).Reply);
        Assert.Equal("absent", store.Text(text));
    }

    private static async Task<KvAnswer> AskAsync(KvRequest request, TimeSpan timeout, string? key, params Uri[] nodes)
    {
        using var client = new KvClient(new KvClientOptions(nodes) { Timeout = timeout });
        return await client.AskAsync(request, new AskOptions { IdempotencyKey = key });
    }

    private static bool WasNotSent(KvAnswer write) =>
        write.Reply is Unavailable refusal && ShortTimeout.IsSilence(refusal.Reason);

    private static Uri AddressOf(TcpListener listener) => new($"http://{listener.LocalEndpoint}");
}
