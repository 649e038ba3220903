using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Tests.LargeValues;

/// <summary>Each story runs once with small values and once with large ones, and must get the same replies.</summary>
public sealed class SameRepliesTests
{
    /// <summary>One request's worth, and too long to be shown by a failed condition.</summary>
    private const int Small = PresentValue.BytesMax + 1;

    private const int Large = StoreLimits.ValueBytesCeiling + 1;

    private const string Reused = "idempotency-key-reused";
    private const string Failed = "condition-failed";

    public static TheoryData<Api> Apis => new(Enum.GetValues<Api>());

    [Theory, MemberData(nameof(Apis))]
    public Task A_write_that_is_sent_again_is_done_once_whatever_happened_meanwhile(Api api) => CompareAsync(
        api, "done done done b done done not-found",
        async story =>
        {
            await story.PutAsync('a', "first");
            await story.PutAsync('b');
            await story.PutAsync('a', "first");
            await story.GetAsync();
            await story.AskAsync(new Delete(story.Key));
            await story.PutAsync('a', "first");
            await story.GetAsync();
        });

    [Theory, MemberData(nameof(Apis))]
    public Task Another_write_under_the_same_id_is_refused(Api api) => CompareAsync(
        api, $"done {Reused} {Reused} {Reused} done a done {Reused} 2 bytes",
        async story =>
        {
            await story.PutAsync('a', "first");
            await story.PutAsync('b', "first");
            await story.PutAsync("no"u8.ToArray(), "first");
            await story.PutAsync('a', "first", new() { ExpiresAfter = TimeSpan.FromHours(1) });
            await story.PutAsync('a', "first");
            await story.GetAsync();
            await story.PutAsync("ok"u8.ToArray(), "second");
            await story.PutAsync('b', "second");
            await story.GetAsync();
        });

    [Theory, MemberData(nameof(Apis))]
    public Task An_id_is_forgotten_after_an_hour(Api api) => CompareAsync(api, "done done b", async story =>
    {
        await story.PutAsync('a', "nightly");
        story.Pass(TimeSpan.FromMinutes(61));
        await story.PutAsync('b', "nightly");
        await story.GetAsync();
    });

    [Theory, MemberData(nameof(Apis))]
    public Task Conditions_are_judged_and_a_refusal_is_repeated(Api api) => CompareAsync(
        api, $"{Failed} done {Failed} done {Failed} {Failed} done {Failed} not-found",
        async story =>
        {
            await story.PutAsync('a', with: new() { Condition = new IfPresent() });
            await story.PutAsync('a', with: new() { Condition = new IfAbsent() });
            var first = new IfRevision(story.Revision);
            await story.PutAsync('b', "create", new() { Condition = new IfAbsent() });
            await story.PutAsync('b', with: new() { Condition = first });
            await story.PutAsync('c', with: new() { Condition = new IfValue("other"u8.ToArray()) });
            await story.AskAsync(new CompareAndDelete(story.Key, first));
            await story.AskAsync(new Delete(story.Key));
            await story.PutAsync('b', "create", new() { Condition = new IfAbsent() });
            await story.GetAsync();
        });

    [Theory, MemberData(nameof(Apis))]
    public Task A_condition_fails_against_the_longest_small_value(Api api) => CompareAsync(
        api, "done condition-failed",
        async story =>
        {
            await story.AskAsync(new Put(story.Key, new byte[StoreLimits.ValueBytesCeiling]));
            await story.PutAsync('a', with: new() { Condition = new IfAbsent() });
        });

    [Theory, MemberData(nameof(Apis))]
    public Task Expiry_is_set_changed_and_removed(Api api) => CompareAsync(
        api, "done a done a not-found done done b",
        async story =>
        {
            await story.PutAsync('a', with: new() { ExpiresAfter = TimeSpan.FromMinutes(1) });
            await story.GetAsync();
            await story.AskAsync(new Expire(story.Key, TimeSpan.FromDays(30)));
            story.Pass(TimeSpan.FromDays(29));
            await story.GetAsync();
            story.Pass(TimeSpan.FromDays(1));
            await story.GetAsync();
            await story.PutAsync(
                'a', with: new() { Condition = new IfAbsent(), ExpiresAfter = TimeSpan.FromMinutes(1) });
            await story.PutAsync('b');
            story.Pass(TimeSpan.FromMinutes(2));
            await story.GetAsync();
        });

    [Theory, MemberData(nameof(Apis))]
    public Task A_stale_lock_token_can_neither_write_nor_read(Api api) => CompareAsync(
        api, "done a lock-lost lock-lost done b",
        async story =>
        {
            var (stale, current) =
                await TwoHoldersAsync(story, write: token => story.PutAsync('a', with: new() { Holding = token }));
            await story.GetAsync(current);
            await story.PutAsync('c', with: new() { Holding = stale });
            await story.GetAsync(stale);
            await story.PutAsync('b', with: new() { Holding = current });
            await story.GetAsync();
        });

    /// <summary>The lock's own shard would refuse the token. The key's shard has not heard of the next
    /// holder.</summary>
    [Theory, MemberData(nameof(Apis))]
    public Task Only_the_shard_of_the_key_judges_a_lock_token(Api api) => CompareAsync(
        api, string.Join(' ', Enumerable.Repeat("done", 13)),
        async story =>
        {
            var (stale, _) =
                await TwoHoldersAsync(story, write: token => story.PutAsync('a', with: new() { Holding = token }));
            for (var number = 0; number < 12; number++)
            {
                await story.PutAsync('a', with: new() { Holding = stale });
            }
        });

    [Theory, MemberData(nameof(Apis))]
    public Task Transactions_and_counters_see_the_key_as_any_other(Api api) => CompareAsync(
        api, "done not-a-number else then not-found",
        async story =>
        {
            await story.PutAsync('a');
            var written = new IfRevision(story.Revision);
            await story.AskAsync(new Increment(story.Key));
            await story.AskAsync(
                new Transaction([new(story.Key, new IfAbsent())], [new Delete(story.Key)], [new Get(story.Key)]));
            await story.AskAsync(
                new Transaction([new(story.Key, written)], [new Expire(story.Key, TimeSpan.FromSeconds(1))], []));
            story.Pass(TimeSpan.FromSeconds(1));
            await story.GetAsync();
        });

    [Theory, MemberData(nameof(Apis))]
    public Task A_watcher_hears_each_change_once(Api api) => CompareAsync(
        api, "done done condition-failed done Put Put Expired",
        async story =>
        {
            var watch = new Watch(KeyRange.All);
            var next = ((Watched)await story.Store.AskAsync(watch)).Next;
            await story.PutAsync('a', "first");
            await story.PutAsync('a', "first");
            await story.PutAsync('b', with: new() { Condition = new IfAbsent() });
            await story.PutAsync('c', with: new() { ExpiresAfter = TimeSpan.FromSeconds(1) });
            story.Pass(TimeSpan.FromSeconds(1));
            while (story.Replies[^1].Kind != "Expired")
            {
                var news = (Watched)await story.Store.AskAsync(watch with { From = next });
                next = news.Next;
                foreach (var change in news.Changes)
                {
                    var value =
                        change is { Kind: ChangeKind.Put, Value: { } stored } ? await story.ReadAsync(stored) : "";
                    story.Replies.Add(($"{change.Kind}", $"{change.Key} {value}"));
                }
            }
        });

    [Theory, InlineData(Api.Embedded), InlineData(Api.Client)]
    public Task A_value_that_expires_or_is_replaced_while_it_is_read_is_read_whole(Api api) => CompareAsync(
        api, "done done a",
        async story =>
        {
            await story.PutAsync('a', with: new() { ExpiresAfter = TimeSpan.FromSeconds(1) });
            await using var content = (await story.Store.OpenObjectAsync(story.Key))!;
            story.Pass(TimeSpan.FromSeconds(2));
            await story.PutAsync('b');
            using var copy = new MemoryStream();
            await content.CopyToAsync(copy);
            story.Replies.Add((story.NameOf(copy.ToArray()), ""));
        });

    [Fact]
    public Task Http_reads_take_conditions_and_tiers() => CompareAsync(
        Api.Http, "done not-modified condition-failed there a a a a",
        async story =>
        {
            await story.PutAsync('a', with: new() { ExpiresAfter = TimeSpan.FromHours(1) });
            await story.SendAsync(HttpMethod.Get, "", null, ("If-None-Match", $"\"{story.Revision.Value}\""));
            await story.SendAsync(HttpMethod.Get, "", null, ("If-Match", "\"999999\""));
            await story.SendAsync(HttpMethod.Head, "", null);
            foreach (var tier in new[] { "lease", "session", "eventual", "bounded&max-staleness=5s" })
            {
                await story.SendAsync(HttpMethod.Get, $"?read={tier}", null);
            }
        });

    [Fact]
    public Task A_numbered_write_is_forgotten_once_its_client_has_the_answer() => CompareAsync(
        Api.Http, "done done answer-forgotten b",
        async story =>
        {
            await PutAsync('a', "1;0");
            await PutAsync('b', "2;1");
            await PutAsync('a', "1;0");
            await story.GetAsync();

            Task PutAsync(char name, string number) => story.SendAsync(
                HttpMethod.Put, "", story.Value(name),
                ("Idempotency-Key", $"{name}"), ("Write-Number", $"0f8fad5bd9cb469fa16570867728950e;{number}"));
        });

    [Fact]
    public Task A_full_disk_is_reported_at_once() => CompareAsync(Api.Http, "read-only", story =>
    {
        story.Region.AnswerNext(new ReadOnly("the disk is full"));
        return story.PutAsync('a');
    });

    [Fact]
    public Task A_read_that_cannot_be_served_ends_with_a_reason_by_its_timeout() => CompareAsync(
        Api.Http, "done unavailable",
        async story =>
        {
            await story.PutAsync('a');
            var isLarge = story.Value('a').Length == Large;
            for (var attempt = 0; attempt < 1000; attempt++)
            {
                story.Region.AnswerNext(new Unavailable("no leader"), request => !isLarge || request.Key != story.Key);
            }

            await story.SendAsync(HttpMethod.Get, "?timeout=50ms", null);

            // The key of a large value was read before its parts failed.
            var (kind, details) = story.Replies[^1];
            story.Replies[^1] = (kind, details.Replace(" with a session token", "", StringComparison.Ordinal));
        });

    /// <summary>The first holder writes and loses the lock. The lock lies in another shard than the key.</summary>
    private static async Task<(LockToken Stale, LockToken Current)> TwoHoldersAsync(
        ValueStory story, Func<LockToken, Task> write)
    {
        var name = Enumerable.Range(0, 100).Select(number => Key.FromText($"lock-{number}"))
            .First(key => RoutingKey.Of(key.Span).Value >> 30 != RoutingKey.Of(story.Key.Span).Value >> 30);
        var first = (LockHeld)await story.Region.AskAsync(
            new AcquireLock(name, LockHolder.FromText("first"), TimeSpan.FromSeconds(5)));
        await write(first.Token);
        story.Pass(TimeSpan.FromSeconds(6));
        var second = (LockHeld)await story.Region.AskAsync(
            new AcquireLock(name, LockHolder.FromText("second"), TimeSpan.FromSeconds(5)));
        return (first.Token, second.Token);
    }

    private static async Task CompareAsync(Api api, string expected, Func<ValueStory, Task> run)
    {
        await using var small = await ValueStory.StartAsync(api, Small);
        await using var large = await ValueStory.StartAsync(api, Large);

        await run(small);
        await run(large);

        Assert.Equal(expected, string.Join(' ', small.Replies.Select(reply => reply.Kind)));
        Assert.Equal(string.Join('\n', small.Replies), string.Join('\n', large.Replies));
    }
}
