using System.Text;
using System.Text.Json.Serialization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Client.Tests.Typed;

/// <summary>Prefixes and serializers, also for requests that are sent with AskAsync.</summary>
public sealed partial class ViewTests
{
    private static readonly Key A = Key.FromText("a");
    private static readonly Key B = Key.FromText("b");

    private readonly ManualTime _time = new();
    private readonly KvTestRegion _store;

    public ViewTests() => _store = new KvTestRegion(_time);

    public static TheoryData<string> RequestNames => new(
        typeof(KvRequest).Assembly.GetExportedTypes()
            .Where(type => !type.IsAbstract && type.IsSubclassOf(typeof(KvRequest)) && type != typeof(Restore))
            .Select(type => type.Name));

    /// <summary>A new kind of request fails here until it has an example.</summary>
    [Theory, MemberData(nameof(RequestNames))]
    public async Task No_request_reaches_beyond_the_prefix(string name)
    {
        var (value, holder, time) = (new byte[1], LockHolder.New(), TimeSpan.FromHours(1));
        KvRequest[] examples =
        [
            new Get(A), new Put(A, value), new Append(A, value), new PutHash(A, value), new Increment(A), new Delete(A),
            new CompareAndSet(A, new IfAbsent(), value), new CompareAndDelete(A, new IfPresent()), new Expire(A, time),
            new Overwrite(A, value),
            new GetAndDelete(A), new GetMany([A, B]), new PutMany([new Put(A, value), new Put(B, value)]),
            new Batch([new Get(A), new Get(B)]), new Transaction([new(A, new IfAbsent())], [new Get(B)], [new Get(B)]),
            new Scan(KeyRange.All), new Watch(KeyRange.All), DeleteRange.All, new GetLock(A),
            new AcquireLock(A, holder, time), new RenewLock(A, holder, time), new ReleaseLock(A, holder),
            new BreakLock(A, 1),
        ];
        var spy = new SpyingStore(_store);

        await spy.WithPrefix("x/").WithPrefix("y/").AskAsync(examples.Single(one => one.GetType().Name == name));

        var scope = KeyRange.Prefix("x/y/");
        Assert.All(Assert.Single(spy.Requests).Footprint, touch => Assert.True(
            touch.Range is { } range ? scope.Intersect(range) == range : scope.Contains(touch.Key)));
    }

    [Fact]
    public async Task Replies_name_keys_without_the_prefix()
    {
        var view = _store.WithPrefix("x/");
        await Task.WhenAll(view.PutAsync("a", "text"), view.PutAsync("b", 1), _store.PutAsync("y", 1));

        var rows = view.ScanAsync(new Scan(KeyRange.All) { Limit = 1, Descending = true });
        var conflict = await view.AskAsync(new Transaction([new(B, new IfAbsent())], [], []));
        var refusal = await view.AskAsync(new Transaction([], [new Increment(A)], []));

        Assert.Equal([B, A], await rows.Select(row => row.Key).ToArrayAsync());
        Assert.Equal(B, Assert.IsType<TransactionDone>(conflict).Conflict);
        Assert.Equal(A, Assert.IsType<TransactionRefused>(refusal).Key);
    }

    [Fact]
    public async Task A_key_that_is_too_long_with_the_prefix_is_rejected()
    {
        var refusal = await Assert.ThrowsAsync<KvRejectedException>(
            () => _store.WithPrefix("x/").PutAsync(new string('k', Key.BytesMax - 1), 1));

        Assert.Equal(RejectReason.KeyBounds, refusal.Reason);
    }

    [Fact]
    public async Task The_cleaner_keeps_the_parts_of_a_large_value_that_was_written_through_a_prefix()
    {
        var (view, content) = (_store.WithPrefix("x/"), new byte[3 * KvStoreObjects.PartBytes]);
        await view.PutObjectAsync(A, new MemoryStream(content));

        for (var day = 0; day < 40; day++)
        {
            _time.Add(TimeSpan.FromDays(1));
            Assert.Equal(0, await ObjectCleaner.RunAsync(_store, default));
        }

        Assert.Equal(content, await _store.GetAsync<byte[]>("x/a"));
    }

    [Fact]
    public async Task A_large_value_is_refused_where_a_wrapper_hides_the_prefix()
    {
        var wrapped = new SpyingStore(_store.WithPrefix("x/"));

        await Assert.ThrowsAsync<KvRejectedException>(() => wrapped.PutAsync("a", new byte[2 << 20]));
    }

    [Fact]
    public async Task A_listing_goes_on_after_its_first_page()
    {
        var puts = Enumerable.Range(0, 1500).Select(number => new Put(Key.FromText($"{number}"), "1"u8.ToArray()));
        var view = _store.WithPrefix("x/");
        await view.AskAsync(new PutMany([.. puts]));

        Assert.Equal(1500, await view.ScanAsync<int>("").Select(entry => entry.Key).Distinct().CountAsync());
    }

    [Fact]
    public async Task A_generated_context_decides_the_format_and_knows_only_its_types()
    {
        var view = _store.WithSerializer(Generated.Default);

        await view.PutAsync("k", new Line("pen", 2));

        Assert.Equal("""{"item_name":"pen","count":2}""", await view.GetAsync<string>("k"));
        Assert.Equal(new Line("pen", 2), await view.GetAsync<Line>("k"));
        await Assert.ThrowsAsync<KvValueException>(() => view.PutAsync("k", DateTime.MinValue));
    }

    [Fact]
    public async Task Json_from_an_editor_and_tuples_are_read_whole()
    {
        await _store.PutAsync("file", Encoding.UTF8.GetBytes("\ufeff{\r\n\"ItemName\": \"pen\", \"COUNT\": 2}\r\n"));
        await _store.PutAsync("tuple", (1, "two"));

        Assert.Equal(new Line("pen", 2), await _store.GetAsync<Line>("file"));
        Assert.Equal((1, "two"), await _store.GetAsync<(int, string)>("tuple"));
    }

    [Fact]
    public async Task A_plain_generated_context_reads_and_writes_what_the_default_serializer_does()
    {
        var view = _store.WithSerializer(Plain.Default);
        await _store.PutAsync("k", new Line("pen", 2));
        await view.PutAsync("tuple", (1, "two"));

        await view.UpdateAsync<Line>("k", line => line! with { Count = line.Count + 1 });

        Assert.Equal("""{"itemName":"pen","count":3}""", await _store.GetAsync<string>("k"));
        Assert.Equal((1, "two"), await _store.GetAsync<(int, string)>("tuple"));
    }

    [Fact]
    public async Task Text_and_bytes_are_stored_as_they_are_whatever_their_declared_type()
    {
        await _store.PutAsync<object>("text", "hi");
        await _store.PutAsync("bytes", new ReadOnlyMemory<byte>("hi"u8.ToArray()));

        Assert.Equal(("hi", "hi"), (await _store.GetAsync<string>("text"), await _store.GetAsync<string>("bytes")));
        Assert.Equal("hi"u8.ToArray(), (await _store.GetAsync<ReadOnlyMemory<byte>>("text")).ToArray());
        await Assert.ThrowsAsync<KvValueException>(() => _store.PutAsync("task", Task.FromResult(1)));
    }

    [Fact]
    public async Task A_slow_update_does_not_extend_the_life_of_its_key()
    {
        await _store.PutAsync("k", 1, TimeSpan.FromMinutes(10));

        await _store.UpdateAsync<int>("k", number =>
        {
            _time.Add(TimeSpan.FromMinutes(7));
            return number + 1;
        });

        var entry = await _store.GetEntryAsync<int>("k");
        Assert.Equal((2, TimeSpan.FromMinutes(3)), (entry!.Value, entry.ExpiresIn));
    }

    [Fact]
    public async Task An_update_sets_the_time_to_live_again_if_the_cluster_cannot_keep_it()
    {
        await _store.PutAsync("k", 1, TimeSpan.FromHours(2));
        _store.AnswerNext(new Rejected(RejectReason.Malformed, "unknown op"), request => request is Transaction);

        await _store.UpdateAsync<int>("k", number => number + 1);

        var entry = await _store.GetEntryAsync<int>("k");
        Assert.Equal((2, 0), (entry!.Value, _store.PlannedAnswers));
        Assert.InRange(entry.ExpiresIn!.Value, TimeSpan.FromHours(1), TimeSpan.FromHours(2));
    }

    [Fact]
    public async Task A_second_lock_does_not_replace_the_token_of_the_first()
    {
        await using var first = await _store.LockAsync("first");
        await using var second = await _store.LockAsync("second");

        Assert.Throws<InvalidOperationException>(() => _store.WithLock(first).WithPrefix("p/").WithLock(second));
    }

    [JsonSerializable(typeof(Line)), JsonSerializable(typeof((int, string)))]
    private sealed partial class Plain : JsonSerializerContext;

    private sealed record Line(string ItemName, int Count);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
    [JsonSerializable(typeof(Line))]
    private sealed partial class Generated : JsonSerializerContext;
}
