using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Tests.Security;

/// <summary>What one user has stored, sent or locked is of no use to another.</summary>
[Collection(nameof(SecuredNodes))]
public sealed class IsolationTests(SecuredNodes nodes)
{
    private static readonly byte[] Large = [.. Enumerable.Repeat((byte)'x', 1_200_000)];

    [Fact]
    public async Task A_refusal_is_the_same_whether_the_key_exists_or_not()
    {
        var token = await nodes.GrantedAsync("peeker", "elsewhere/", "read", "write");
        string[] lines = ["GET /v1/kv/hidden", "DELETE /v1/kv/hidden", "GET /v1/kv?prefix=hidden"];

        var absent = await Task.WhenAll(lines.Select(line => nodes.SendAsync(token, line)));
        await nodes.SendAsync(nodes.Admin, "PUT /v1/kv/hidden", "secret");
        var present = await Task.WhenAll(lines.Select(line => nodes.SendAsync(token, line)));

        Assert.All(absent, answer => Assert.Equal(403, answer.Status));
        Assert.Equal(absent, present);
    }

    [Theory, InlineData("list/", false), InlineData("list/z", true)]
    public async Task A_listing_cannot_be_continued_outside_its_prefix(string after, bool descending)
    {
        using var client = nodes.Client(await nodes.GrantedAsync($"lister-{descending}", "list/b", "read"));
        await Task.WhenAll("abc".Select(name => nodes.SendAsync(nodes.Admin, $"PUT /v1/kv/list/{name}", 1)));

        var scan = new Scan(KeyRange.Prefix("list/b")) { After = Key.FromText(after), Descending = descending };

        var rows = Assert.IsType<Scanned>(await client.Store.AskAsync(scan)).Rows;
        Assert.Equal(Key.FromText("list/b"), Assert.Single(rows).Key);
    }

    [Fact]
    public async Task Each_user_has_separate_idempotency_keys_and_write_numbers()
    {
        var ann = await nodes.GrantedAsync("counter", "count", "read", "write");
        var bob = await nodes.UserAsync("counter2", "counter");

        Assert.Equal("1", await IncrementAsync(ann, node: 0));
        Assert.Equal("2", await IncrementAsync(bob, node: 0));
        Assert.Equal("1", await IncrementAsync(ann, node: 1));

        async Task<string> IncrementAsync(string token, int node) => (await nodes.SendAsync(
            token, "POST /v1/kv/count?op=increment", null, node,
            ("Idempotency-Key", "same"), ("Write-Number", $"{new string('a', 32)};1;0"))).Body;
    }

    [Fact]
    public async Task A_release_with_an_idempotency_key_is_applied_once_for_each_user_through_any_node()
    {
        var ann = await nodes.GrantedAsync("releaser", "turn", "lock");
        var bob = await nodes.UserAsync("releaser2", "releaser");
        (string, string)[] key = [("Idempotency-Key", "same"), ("Write-Number", $"{new string('b', 32)};1;0")];

        Assert.Contains("\"held\":true", await SendAsync(ann, "acquire", node: 0));
        Assert.DoesNotContain("\"released\":true", await SendAsync(bob, "release", node: 0, key));
        Assert.Contains("\"released\":true", await SendAsync(ann, "release", node: 0, key));
        Assert.Contains("\"held\":true", await SendAsync(ann, "acquire", node: 0));

        Assert.Contains("\"released\":true", await SendAsync(ann, "release", node: 1, key));
        Assert.Contains("\"held\":true", await SendAsync(ann, "renew", node: 1));

        async Task<string> SendAsync(string token, string op, int node, params (string, string)[] headers)
        {
            var body = $$"""{"op":"{{op}}","lock":"turn","holder":"same"}""";
            var answer = await nodes.SendAsync(token, "POST /v1/lock", Encoding.UTF8.GetBytes(body), node, headers);
            Assert.Equal(200, answer.Status);
            return answer.Body;
        }
    }

    [Fact]
    public async Task Another_user_can_neither_use_a_fencing_token_nor_release_the_lock()
    {
        var token = await nodes.GrantedAsync("locker", "job", "write", "lock");
        using var ann = nodes.Client(token);
        using var annElsewhere = nodes.Client(token, node: 1);
        using var bob = nodes.Client(await nodes.UserAsync("locker2", "locker"));
        var (name, holder) = (Key.FromText("job"), LockHolder.FromText("same"));
        var held = Assert.IsType<LockHeld>(
            await ann.Store.AskAsync(new AcquireLock(name, holder, TimeSpan.FromHours(1))));
        Put[] puts =
            [.. "abcdefgh".Select(key => new Put(Key.FromText($"job/{key}"), default) { Holding = held.Token })];

        Assert.All(await SendAllAsync(annElsewhere), reply => Assert.IsType<Done>(reply));
        Assert.All(await SendAllAsync(bob), reply => IsRejected(RejectReason.Forbidden, reply));
        Assert.IsType<LockLost>(await bob.Store.AskAsync(new ReleaseLock(name, holder)));

        // Other shards than the lock's would still accept the token, because they have seen no newer one.
        Assert.IsType<LockReleased>(await ann.Store.AskAsync(new ReleaseLock(name, holder)));
        Assert.All(await SendAllAsync(bob), reply => IsRejected(RejectReason.LockLost, reply));

        Task<KvReply[]> SendAllAsync(IKvStore store) => Task.WhenAll(puts.Select(put => store.AskAsync(put)));
    }

    [Theory, InlineData("increment"), InlineData("transaction"), InlineData("range")]
    public async Task A_fenced_write_keeps_its_reply_at_another_node_after_the_lock_is_gone(string kind)
    {
        var token = await nodes.GrantedAsync($"retry-{kind}", kind, "read", "write", "lock");
        using var first = nodes.Client(token);
        using var second = nodes.Client(token, node: 2);
        Key[] keys = [.. "abcdefgh".Select(key => Key.FromText($"{kind}/{key}"))];
        await first.Store.AskAsync(new PutMany([.. keys.Select(key => new Put(key, "1"u8.ToArray()))]));
        KvWrite write = kind switch
        {
            "increment" => new Increment(keys[0]),
            "transaction" => new Transaction([], [.. keys.Select(key => new Increment(key))], []),
            _ => new DeleteRange(KeyRange.Prefix(kind)),
        };
        KvReply applied;
        await using (var held = await first.LockAsync(Key.FromText(kind)))
        {
            write = write with { Id = RequestId.FromText("once"), Holding = held.Token };
            applied = await first.Store.AskAsync(write);
        }

        var repeated = await second.Store.AskAsync(write);

        Assert.Equal(ReplyOutcome.Ok, applied.Outcome);
        Assert.Equal(applied, repeated);
    }

    [Fact]
    public async Task A_prefix_grant_covers_large_values_whoever_splits_them()
    {
        var writer = await nodes.GrantedAsync("uploader", "files/", "write");
        var reader = await nodes.GrantedAsync("downloader", "files/", "read");
        using var uploads = nodes.Client(writer);
        using var downloads = nodes.Client(reader, node: 1);

        var byNode = await nodes.SendAsync(writer, "PUT /v1/kv/files/a", Large, 0, ("Idempotency-Key", "a"));
        var byClient = await uploads.PutObjectAsync(
            Key.FromText("files/b"), new MemoryStream(Large), new ObjectPut { Upload = "b" });

        Assert.Equal((204, ReplyOutcome.Ok), (byNode.Status, byClient.Outcome));
        Assert.Equal(Large.Length, (await nodes.SendAsync(reader, "GET /v1/kv/files/b")).Body.Length);
        using var content = new MemoryStream();
        await (await downloads.OpenObjectAsync(Key.FromText("files/a")))!.CopyToAsync(content);
        Assert.Equal(Large, content.ToArray());
        var outside = await Assert.ThrowsAsync<ObjectException>(
            () => uploads.PutObjectAsync(Key.FromText("other"), new MemoryStream(Large)));
        Assert.Matches("may not write.*'other'", outside.Message);
    }

    [Fact]
    public async Task The_parts_of_a_large_value_are_closed_to_a_user_who_knows_their_id()
    {
        using var admin = nodes.Client(nodes.Admin);
        var token = await nodes.GrantedAsync("neighbour", "own/", "read", "write");
        using var other = nodes.Client(token);
        await admin.PutObjectAsync(Key.FromText("theirs"), new MemoryStream(Large));
        var head = ObjectHead.Of(
            Assert.IsType<Found>(await admin.Store.AskAsync(new Get(Key.FromText("theirs")))).Value)!;
        var (own, part, record) = (Key.FromText("own/k"), ObjectKeys.Part(head.Id, 0), ObjectKeys.Record(head.Id));
        KvRequest[] requests =
        [
            new Get(part), new Delete(part), new GetMany([own, part]), new Get(record), new Delete(record),
            new Scan(ObjectKeys.Parts(head.Id)), new Scan(ObjectKeys.Records), new Scan(ReservedKeys.Range),
            new Put(record, new ObjectRecord(own, IsGivenUp: false).Encode()),
            new CompareAndSet(ObjectKeys.Part(head.Id, 99), new IfAbsent(), default),
            new CompareAndSet(ObjectKeys.Part(Guid.NewGuid(), 0), new IfAbsent(), default),
            new CompareAndSet(
                ObjectKeys.Record(Guid.NewGuid()), new IfAbsent(),
                    new ObjectRecord(Key.FromText("theirs"), false).Encode()),
        ];

        var replies = await Task.WhenAll(requests.Select(request => other.Store.AskAsync(request)));

        // A value that is put together piece by piece can look like the head of another key's value.
        await other.Store.AskAsync(new Put(own, head.Encode().AsMemory(0, 4)));
        await other.Store.AskAsync(new Append(own, head.Encode().AsMemory(4)));
        Assert.All(replies, reply => IsRejected(RejectReason.Forbidden, reply));
        Assert.DoesNotContain(
            "xxxx", (await nodes.SendAsync(token, "GET /v1/kv/own/k")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rate_limit_holds_back_only_its_user()
    {
        var limited = await nodes.GrantedAsync("hasty", "rate", "read");
        var other = await nodes.UserAsync("calm", "hasty");
        await nodes.AdministerAsync("users/change", new { name = "hasty", rateLimit = 1 });

        Assert.Equal([404, 429], await StatusesAsync(limited));
        Assert.Equal([404], await StatusesAsync(other));
        await SecuredNodes.UntilAsync(async () => (await nodes.SendAsync(limited, "GET /v1/kv/rate")).Status == 404);

        async Task<IEnumerable<int>> StatusesAsync(string token) =>
            (await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => nodes.SendAsync(token, "GET /v1/kv/rate"))))
            .Select(answer => answer.Status).Distinct().Order();
    }

    [Fact]
    public async Task A_user_at_its_rate_limit_still_renews_its_lock()
    {
        var limited = await nodes.GrantedAsync("greedy", "greed", "lock");
        Assert.Equal(200, await StatusAsync("acquire", "greed"));
        await nodes.AdministerAsync("users/change", new { name = "greedy", rateLimit = 1 });
        await SecuredNodes.UntilAsync(async () => await StatusAsync("acquire", "greed/more") == 429);
        await SecuredNodes.UntilAsync(async () => await StatusAsync("renew", "forbidden") == 429);

        Assert.Equal(200, await StatusAsync("renew", "greed"));
        await SecuredNodes.UntilAsync(async () => await StatusAsync("renew", "greed") == 429);

        async Task<int> StatusAsync(string op, string name) =>
            (await nodes.SendAsync(limited, "POST /v1/lock", new { op, @lock = name, holder = "job" })).Status;
    }

    [Fact]
    public async Task Malformed_requests_for_a_lock_count_against_the_rate_limit()
    {
        var limited = await nodes.GrantedAsync("sloppy", "slop", "read", "lock");
        await nodes.AdministerAsync("users/change", new { name = "sloppy", rateLimit = 20 });

        await SecuredNodes.UntilAsync(async () =>
        {
            // The reads alone stay below the limit.
            await Task.Delay(100);
            await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => nodes.SendAsync(limited, "POST /v1/lock", new { })));
            return (await nodes.SendAsync(limited, "GET /v1/kv/slop")).Status == 429;
        });
    }

    private static void IsRejected(RejectReason reason, KvReply reply) =>
        Assert.Equal(reason, Assert.IsType<Rejected>(reply).Reason);
}
