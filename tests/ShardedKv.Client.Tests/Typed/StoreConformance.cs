using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Tests.Typed;

/// <summary>What every <see cref="IKvStore"/> must do, seen through the typed methods.</summary>
public abstract class StoreConformance : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _patience = new(Patience);
    private readonly string _prefix = $"{Guid.NewGuid():n}/";
    private readonly KvStore _whole;
    private readonly KvStore _store;

    private protected StoreConformance(IKvStore store)
    {
        _whole = store.WithTimeout(Patience);
        _store = _whole.WithPrefix(_prefix);
    }

    [Fact]
    public async Task A_record_is_stored_as_json_under_the_prefix_and_is_read_back()
    {
        Assert.Null(await _store.GetAsync<Account>("ä/1"));

        var revision = await _store.PutAsync("ä/1", new Account("Ann", 5));

        Assert.Equal(new("ä/1", new Account("Ann", 5), revision, null), await _store.GetEntryAsync<Account>("ä/1"));
        Assert.Equal("""{"owner":"Ann","balance":5}""", await _whole.GetAsync<string>(_prefix + "ä/1"));
        Assert.Equal((true, false), (await _store.DeleteAsync("ä/1"), await _store.DeleteAsync("ä/1")));
    }

    [Fact]
    public async Task Conditional_writes_apply_only_to_the_state_that_they_name()
    {
        Assert.Equal((true, false), (await _store.TryAddAsync("k", 1), await _store.TryAddAsync("k", 2)));
        var first = (await _store.GetEntryAsync<int>("k"))!;

        Assert.True(await _store.TryReplaceAsync("k", 3, first.Revision));
        Assert.False(await _store.TryReplaceAsync("k", 4, first.Revision));
        Assert.False(await _store.TryReplaceAsync("absent", 4, first.Revision));
        Assert.Equal((3, null), (await _store.GetAsync<int?>("k"), await _store.GetAsync<int?>("absent")));
    }

    [Fact]
    public async Task An_update_keeps_the_time_to_live_and_a_put_removes_it()
    {
        await _store.PutAsync("k", 1, Hour);
        await _store.UpdateAsync<int>("k", number => number + 1);
        Assert.InRange((await _store.GetEntryAsync<int>("k"))!.ExpiresIn!.Value, Hour - Patience, Hour);

        await _store.PutAsync("k", 5);
        Assert.Null((await _store.GetEntryAsync<int>("k"))!.ExpiresIn);
        Assert.Equal((true, false), (await _store.ExpireAsync("k", Hour), await _store.ExpireAsync("absent", Hour)));
    }

    [Fact]
    public async Task A_transaction_that_only_reads_finishes_although_its_keys_change_during_every_attempt()
    {
        await Together(2, account => _store.PutAsync($"a{account}", 0));
        var attempts = 0;

        var (first, second) = await _store.TransactAsync(async transaction =>
        {
            var seen = await transaction.GetAsync<int>("a0");
            attempts++;
            await Together(2, account => _store.IncrementAsync($"a{account}"));
            return (seen, await transaction.GetAsync<int>("a1"));
        });

        Assert.Equal((2, 1, 1), (attempts, first, second));
    }

    [Fact]
    public async Task An_overwrite_keeps_the_time_to_live_and_gives_a_new_key_none()
    {
        await _store.PutAsync("old", "a", Hour);

        await _store.AskAsync(new Overwrite(Key.FromText("old"), "b"u8.ToArray()));
        await _store.AskAsync(new Overwrite(Key.FromText("new"), "b"u8.ToArray()));

        var (kept, made) = (await _store.GetEntryAsync<string>("old"), await _store.GetEntryAsync<string>("new"));
        Assert.Equal(
            ("b", true, "b", false), (kept!.Value, kept.ExpiresIn <= Hour, made!.Value, made.ExpiresIn <= Hour));
    }

    [Fact]
    public async Task A_watch_reports_large_values_that_were_replaced_at_once()
    {
        var changes = await _store.WatchAsync("", _patience.Token);
        List<Revision> written = [];
        for (var round = 0; round < 3; round++)
        {
            written.Add(await _store.PutAsync("k", new byte[100_000]));
        }

        var seen = await changes.Take(3).ToListAsync();

        Assert.Equal(written, seen.Select(change => change.Revision));
        Assert.True(seen[^1].HasValue);
    }

    [Fact]
    public async Task Concurrent_updates_and_increments_all_count()
    {
        await Together(12, async _ =>
        {
            await _store.UpdateAsync<int>("updated", number => number + 1);
            await _store.IncrementAsync("counted", 2);
        });

        Assert.Equal((12, 24), (await _store.GetAsync<int>("updated"), await _store.GetAsync<long>("counted")));
    }

    [Fact]
    public async Task Of_several_takers_exactly_one_gets_the_value()
    {
        await _store.PutAsync("job", "wash");

        var taken = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => _store.GetAndDeleteAsync<string>("job")));

        Assert.Equal(["wash"], taken.OfType<string>());
    }

    [Fact]
    public async Task Transfers_keep_the_sum_and_no_transaction_returns_another()
    {
        await Together(4, account => _store.PutAsync($"a{account}", 100));

        await Together(12, async number =>
        {
            var (from, to) = ($"a{number % 4}", $"a{(number + 1 + (number / 4)) % 4}");
            await _store.TransactAsync(async transaction =>
            {
                transaction.Put(from, await transaction.GetAsync<int>(from) - number);
                transaction.Put(to, await transaction.GetAsync<int>(to) + number);
            });
            Assert.Equal(400, await _store.TransactAsync(async transaction => (await Task.WhenAll(
                Enumerable.Range(0, 4).Select(account => transaction.GetAsync<int>($"a{account}")))).Sum()));
        });

        var balances = await _store.ScanAsync<int>("a").Select(entry => entry.Value).ToListAsync();
        Assert.Equal([106, 102, 98, 94], balances);
    }

    [Fact]
    public async Task A_transaction_with_one_refused_write_changes_nothing()
    {
        var refusal = await Assert.ThrowsAsync<KvRejectedException>(() => _store.TransactAsync(async transaction =>
        {
            transaction.Put("a", await transaction.GetAsync<int>("a") + 1);
            transaction.Put("b", 1, TimeSpan.FromDays(100_000));
        }));

        Assert.False(refusal.MayHaveBeenApplied);
        Assert.Equal(0, await _store.CountAsync(""));
    }

    [Fact]
    public async Task Listings_counts_and_range_deletes_stay_inside_the_prefix()
    {
        await _whole.PutAsync(_prefix, "the prefix itself");
        await _whole.PutAsync(_prefix[..^1] + "0", "right after it");
        await Together(3, number => _store.PutAsync($"cart/{number}", number));
        await _store.PutAsync("other", 9);

        Assert.Equal(["cart/0", "cart/1", "cart/2", "other"], await _store.ScanKeysAsync("").ToArrayAsync());
        Assert.Equal(3, await _store.DeletePrefixAsync("cart/"));
        Assert.Equal((1, 3), (await _store.CountAsync(""), await _whole.CountAsync(_prefix[..^1])));
    }

    [Fact]
    public async Task A_value_beyond_one_mebibyte_works_like_a_small_one()
    {
        var text = new string('x', 1_100_000);
        var changes = await _store.WatchAsync("", _patience.Token);

        await _store.PutAsync("big", text);

        Assert.Equal(text, (await changes.FirstAsync()).ValueAs<string>());
        Assert.Equal(text + "y", await _store.UpdateAsync<string>("big", old => old + "y"));
        Assert.Equal(text + "y", (await _store.ScanAsync<string>("").SingleAsync()).Value);
        Assert.Equal(text + "y", await _store.GetAndDeleteAsync<string>("big"));
    }

    [Fact]
    public async Task A_watch_reports_writes_deletions_and_expiry_in_order()
    {
        var changes = await _store.WatchAsync("k", _patience.Token);

        await _store.PutAsync("k", 1);
        await _store.PutAsync("not watched", 1);
        await _store.DeleteAsync("k");
        await _store.PutAsync("k", 2, TimeSpan.FromMilliseconds(20));

        Assert.Equal(
            ["Put k 1", "Deleted k ", "Put k 2", "Expired k "],
            await changes.Take(4).Select(seen => $"{seen.Kind} {seen.Key} {seen.ValueAs<int?>()}").ToArrayAsync());
    }

    [Fact]
    public async Task A_former_holder_cannot_write_what_the_next_has_read()
    {
        var first = await _store.LockAsync("report", Hour);
        await _store.WithLock(first).PutAsync("k", 1, Hour);
        Assert.Null(await _store.TryLockAsync("report"));
        await first.DisposeAsync();
        await using var second = await _store.LockAsync("report", Hour);

        Assert.NotNull((await _store.WithLock(second).GetEntryAsync<int>("k"))!.ExpiresIn);

        var refusal = await Assert.ThrowsAsync<KvRejectedException>(() => _store.WithLock(first).PutAsync("k", 2));
        Assert.Equal(RejectReason.LockLost, refusal.Reason);
        Assert.Equal(2, await _store.WithLock(second).UpdateAsync<int>("k", number => number + 1));
    }

    [Fact]
    public async Task Candidates_lead_one_after_the_other()
    {
        var leading = 0;

        await Together(3, number => _store.LeadAsync("mayor", $"node {number}", async (fenced, _) =>
        {
            Assert.Equal(1, Interlocked.Increment(ref leading));
            Assert.Equal($"node {number}", await _store.GetLeaderAsync("mayor", CancellationToken.None));
            await fenced.IncrementAsync("terms", CancellationToken.None);
            Interlocked.Decrement(ref leading);
        }, Hour, _patience.Token));

        Assert.Equal((3, null), (await _store.GetAsync<int>("terms"), await _store.GetLeaderAsync("mayor")));
    }

    [Fact]
    public async Task A_value_of_another_type_is_named_and_kept()
    {
        await _store.PutAsync("k", "text");

        var failure = await Assert.ThrowsAsync<KvValueException>(() => _store.GetAndDeleteAsync<Account>("k"));
        var refusal = await Assert.ThrowsAsync<KvRejectedException>(() => _store.IncrementAsync("k"));

        Assert.StartsWith("The value of 'k' cannot be read as Account: ", failure.Message);
        Assert.Equal((RejectReason.NotANumber, "text"), (refusal.Reason, await _store.GetAsync<string>("k")));
    }

    public void Dispose() => _patience.Dispose();

    private static Task Together(int count, Func<int, Task> run) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(number => Task.Run(() => run(number))));

    private sealed record Account(string Owner, int Balance);
}
