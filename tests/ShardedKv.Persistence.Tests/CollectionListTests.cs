using System.Text.Json.Serialization;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class DoubleCollectionListTests : CollectionListTests;

/// <summary>Queries with several conditions, nulls, offsets and totals.</summary>
public abstract class CollectionListTests(IKvStore? real = null)
{
    private static readonly KvIndex<Post, string> ByAuthor = new("author", post => post.Author);
    private static readonly KvMultiIndex<Post, string> ByTag = new("tags", post => post.Tags);
    private static readonly KvIndex<Post, int> ByScore = new("score", post => post.Score);
    private static readonly KvIndex<Post, (string?, int?)> ByPair = new("pair", post => (post.Author, post.Day));
    private static readonly KvCollection<Post> Posts = new("lists", ByAuthor, ByTag, ByScore, ByPair);

    private static readonly Comparer<string?> NullLast =
        Comparer<string?>.Create((one, other) => string.CompareOrdinal(one ?? "~", other ?? "~"));

    private readonly LevelStore _store = new(real ?? new KvTestRegion());

    public enum Setting
    {
        Plain,
        InTransaction,
        WithUncoveredValues,
        BelowTheLevel,
    }

    [Theory, InlineData(Setting.Plain, 1_500, 150), InlineData(Setting.InTransaction, 100, 40)]
    [InlineData(Setting.WithUncoveredValues, 100, 40), InlineData(Setting.BelowTheLevel, 100, 40)]
    public async Task Random_queries_equal_LINQ(Setting setting, int count, int queries)
    {
        _store.Level = setting == Setting.BelowTheLevel ? FeatureLevels.Lookups - 1 : FeatureLevels.Known;
        var random = new Random(count + (int)setting);
        var model = Enumerable.Range(0, count).Select(number => AnyPost(random, number)).ToDictionary(post => post.Id);
        await Posts.PutManyAsync(_store, model.Values, post => post.Id);
        for (var round = 0; round < queries; round++)
        {
            var changed = AnyPost(random, random.Next(count + 5));
            model[changed.Id] = changed;
            var (query, expected) = AnyQuery(random, model.Values, setting);
            await (setting switch
            {
                Setting.InTransaction => _store.TransactAsync(async transaction =>
                {
                    await Posts.PutAsync(transaction, changed.Id, changed);
                    await CompareAsync(expected, paging =>
                        Posts.FindPageAsync(transaction, query, paging), Posts.FindAsync(transaction, query));
                }),
                _ => PutAndCompareAsync(setting == Setting.WithUncoveredValues ? new(Posts.Name, ByScore) : Posts),
            });

            async Task PutAndCompareAsync(KvCollection<Post> writer)
            {
                // A reader at a weaker tier leaves the values uncovered.
                var reader =
                    writer == Posts || round % 10 == 0 ? (IKvStore)_store : _store.WithReadTier(ReadTier.Lease);
                await writer.PutAsync(_store, changed.Id, changed);
                Assert.Equal(expected.Count, await Posts.CountAsync(reader, query));
                await CompareAsync(
                    expected, paging => Posts.FindPageAsync(reader, query, paging), Posts.FindAsync(reader, query));
            }
        }

        async Task CompareAsync(
            List<string> expected, Func<KvPaging, Task<KvPage<Post>>> read, IAsyncEnumerable<KvEntry<Post>> all)
        {
            var (size, offset) = (random.Next(1, 30), random.Next(3) == 0 ? 0 : random.Next(expected.Count + 3));
            var page = await read(new(size) { Offset = offset, WithTotal = true });
            Assert.Equal(expected.Skip(offset).Take(size), page.Entries.Select(entry => entry.Key));
            Assert.Equal((expected.Count, offset + size < expected.Count), (page.Total, page.Next is not null));
            if (page.Next is not null)
            {
                page = await read(new(size) { After = page.Next, Offset = 1, WithTotal = true });
                Assert.Equal(expected.Skip(offset + size + 1).Take(size), page.Entries.Select(entry => entry.Key));
                Assert.Equal(expected.Count, page.Total);
            }

            Assert.Equal(expected.Take(130), await all.Select(entry => entry.Key).Take(130).ToListAsync());
        }
    }

    [Fact]
    public async Task The_store_skips_filters_and_counts_without_sending_values()
    {
        var random = new Random(1);
        await Posts.PutManyAsync(
            _store, Enumerable.Range(0, 1_000).Select(number => AnyPost(random, number)), post => post.Id);
        var (query, watched) = (ByTag.Is("t0").And(ByScore.AtLeast(5)).OrderByDescending(ByPair), new Watched(_store));
        await Posts.FindPageAsync(watched, query, size: 1);
        watched.Values = 0;

        var page = await Posts.FindPageAsync(watched, query, KvPaging.Page(number: 8, size: 10));

        Assert.Equal(10, page.Entries.Count);
        Assert.InRange(page.Total!.Value, 100, 1_000);
        Assert.InRange(watched.Values, 11, 44);
    }

    [Fact]
    public async Task A_cursor_of_another_query_is_refused_but_the_bounds_of_a_range_may_move()
    {
        await Posts.PutManyAsync(
            _store, Enumerable.Range(0, 6).Select(n => new Post($"{n}", "bea", ["t"], n, null)), post => post.Id);
        var query = ByScore.AtLeast(0).And(ByAuthor.Is("bea")).And(ByTag.Is("t"));
        var (next, ofOne) = ((await Posts.FindPageAsync(_store, query, 2)).Next,
            (await Posts.FindPageAsync(_store, ByAuthor.Is("bea"), 2)).Next);

        var moved =
            await Posts.FindPageAsync(_store, ByScore.AtLeast(1).And(ByTag.Is("t")).And(ByAuthor.Is("bea")), 2, next);

        Assert.Equal(["2", "3"], moved.Entries.Select(entry => entry.Key));
        foreach (var (other, cursor) in (IEnumerable<(KvQuery<Post>, string?)>)
        [
            (query.Descending(), next), (ByScore.AtLeast(0), next), (query.And(ByScore.AtLeast(3)), next),
            (ByScore.AtLeast(0).And(ByAuthor.Is("ann")).And(ByTag.Is("t")), next),
            (ByAuthor.Is("ann"), ofOne), (ByAuthor.IsAnyOf("ann", "bea"), ofOne),
                (ByAuthor.Is("bea").Descending(), ofOne),
        ])
        {
            await Assert.ThrowsAsync<ArgumentException>(() => Posts.FindPageAsync(_store, other, 2, cursor));
        }
    }

    [Fact]
    public async Task A_null_never_conflicts_in_a_unique_index_and_sorts_behind_every_Guid()
    {
        var byKey = new KvIndex<Link, (Guid, Guid?)>("key", link => (link.From, link.To)) { IsUnique = true };
        var (links, high) = (new KvCollection<Link>("links", byKey), new Guid("ffffffff-ffff-4fff-bfff-ffffffffffff"));
        foreach (var (id, to) in (IEnumerable<(string, Guid?)>)[("a", null), ("b", null), ("c", high),
            ("d", Guid.Empty)])
        {
            await links.PutAsync(_store, id, new(high, to));
        }

        await Assert.ThrowsAsync<KvIndexException>(() => links.PutAsync(_store, "e", new(high, high)));
        Assert.Equal(["d", "c", "a", "b"], await IdsAsync(links, byKey.HasFirst(high)));
        Assert.Equal(["a", "b"], await IdsAsync(links, byKey.Is((high, null))));
    }

    [Fact]
    public async Task An_index_of_the_last_release_gets_its_nulls_once_the_level_has_risen()
    {
        await Posts.PutManyAsync(_store, (Post[])[new("a", "ann", [], 1, null), new("b", "ann", [], 2, 5),
            new("c", null, ["t"], 3, 5)], post => post.Id);
        await WithoutNullsAsync();
        var before = new LevelStore(_store) { Level = FeatureLevels.Lookups - 1 };
        var revision = (await Posts.GetEntryAsync(before, "a"))!.Revision;

        await Posts.BuildIndexesAsync(before);

        Assert.Equal(revision, (await Posts.GetEntryAsync(before, "a"))!.Revision);
        Assert.Equal(["b"], await Posts.FindAsync(before, ByPair.All()).Select(entry => entry.Key).ToListAsync());
        foreach (var query in (KvQuery<Post>[])[ByPair.HasFirst("ann"), ByAuthor.IsNull(),
            ByScore.All().OrderBy(ByAuthor)])
        {
            var refusal = await Assert.ThrowsAsync<KvIndexException>(() => Posts.FindPageAsync(before, query, 10));
            Assert.Contains("upgrade is final", refusal.Message, StringComparison.Ordinal);
        }

        var (after, done) = (new LevelStore(_store), new List<long>());
        await Posts.BuildIndexesAsync(after, new Reports(done));

        Assert.Equal([3], done);
        Assert.Equal(["b", "a"], await IdsAsync(Posts, ByPair.HasFirst("ann"), after));
        Assert.Equal(["b", "a", "c"], await IdsAsync(Posts, ByPair.All(), after));
        Assert.Equal(["c"], await IdsAsync(Posts, ByAuthor.IsNull(), after));
    }

    [Fact]
    public async Task A_build_takes_few_requests_and_loses_no_put_that_comes_between_its_read_and_its_write()
    {
        var (first, random, requests) = (new KvCollection<Post>(Posts.Name, ByScore), new Random(1), 0);
        await first.PutManyAsync(
            _store, Enumerable.Range(0, 3_000).Select(number => AnyPost(random, number)), post => post.Id);
        var builder = new LevelStore(_store);
        builder.After = request =>
        {
            Interlocked.Increment(ref requests);
            return request is Lookup { Limit: > 1, After: null, Content: ScanContent.Values }
                ? Posts.PutAsync(_store, "0", new("0", "late", [], 0, 0))
                : Task.CompletedTask;
        };

        await Posts.BuildIndexesAsync(builder);

        Assert.Equal(["0"], await IdsAsync(Posts, ByAuthor.Is("late")));
        Assert.Equal(3_000, await Posts.CountAsync(_store, ByPair.All()));
        Assert.InRange(requests, 1, 150);
    }

    [Fact]
    public async Task A_changed_enum_or_function_makes_lookups_throw_and_is_noted_until_the_index_is_built_anew()
    {
        var old = new KvCollection<Order<Before>>(
            "orders", new KvIndex<Order<Before>, Before>("state", order => order.State));
        await old.PutManyAsync(
            _store, Enumerable.Range(1_000, 900)
                .Select(n => new Order<Before>($"{n}", n == 1_500 ? Before.Paid : Before.New)), order => order.Id);
        var byState = new KvIndex<Order<After>, After>("state", order => order.State);
        var (orders, notes) = (new KvCollection<Order<After>>("orders", byState), new CollectionNotes(old.In(_store)));

        var refusal =
            await Assert.ThrowsAsync<KvIndexException>(() => orders.CountAsync(_store, byState.Is(After.Paid)));

        Assert.Contains("'1500'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(refusal.Message, Assert.Single(await notes.ReadAllAsync(NoteKind.Changed, default)).Text);
        Assert.Empty(await old.CheckIndexesAsync(_store));
        Assert.Empty(await notes.ReadAllAsync(NoteKind.Changed, default));

        // No sample has this one value, so only the check of all finds it.
        var byRare =
            new KvIndex<Order<Before>, Before>("state", order => order.Id == "1400" ? Before.Paid : order.State);
        var rare = new KvCollection<Order<Before>>("orders", byRare);
        Assert.Contains("'1400'", Assert.Single(await rare.CheckIndexesAsync(_store)), StringComparison.Ordinal);
        await Assert.ThrowsAsync<KvIndexException>(() => rare.CountAsync(_store, byRare.Is(Before.Paid)));

        var elsewhere = new LevelStore(_store);
        await orders.DropIndexAsync(elsewhere, "state");
        await orders.BuildIndexesAsync(elsewhere);
        Assert.Equal(["1500"], await IdsAsync(orders, byState.Is(After.Paid)));
        Assert.Empty(await notes.ReadAllAsync(NoteKind.Changed, default));
    }

    [Fact]
    public async Task A_large_collection_is_checked_once_for_each_build_and_again_after_a_rollback()
    {
        var (posts, scans) = (new KvCollection<Post>("many", ByScore, ByAuthor), 0);
        var all = Enumerable.Range(0, 10_000).Select(n => new Post($"{n}", n == 0 ? "ann" : "Ann", [], n, null));
        await posts.PutManyAsync(_store, all, post => post.Id);
        Assert.Empty(await posts.CheckIndexesAsync(_store));
        _store.After = request => Task.FromResult(scans += request is Scan ? 1 : 0);
        Assert.Empty(await posts.CheckIndexesAsync(_store));
        Assert.InRange(scans, 0, 2);

        var next = new KvCollection<Post>(
            "many", new KvIndex<Post, int>("score", post => post.Score % 5_000),
            new KvIndex<Post, string>("author", post => post.Author?.ToLowerInvariant()));
        var notes = new CollectionNotes(posts.In(_store));
        Assert.Equal(2, (await next.CheckIndexesAsync(_store)).Count);
        Assert.Equal(2, (await notes.ReadAllAsync(NoteKind.Changed, default)).Count);
        await next.PutAsync(_store, "4321", new("4321", "Ann", [], 4_321, null));
        await notes.RemoveAsync(NoteKind.Changed, null, default);

        // No sample has that value, so these clients learn of it only from the check that another one makes.
        var (running, starting) = (new LevelStore(_store), new LevelStore(_store));
        Assert.Equal(1, await posts.CountAsync(running, ByScore.Is(1)));
        Assert.Equal(9_998, await posts.CountAsync(running, ByAuthor.Is("Ann")));

        Assert.Contains("'author'", Assert.Single(await posts.CheckIndexesAsync(_store)), StringComparison.Ordinal);
        await Assert.ThrowsAsync<KvIndexException>(() => posts.CountAsync(running, ByAuthor.Is("Ann")));
        await Assert.ThrowsAsync<KvIndexException>(() => posts.CountAsync(starting, ByAuthor.Is("Ann")));
        Assert.Equal(1, await posts.CountAsync(running, ByScore.Is(1)));
    }

    [Fact]
    public void A_local_time_is_refused_unless_the_machine_runs_in_UTC()
    {
        var (today, berlin) = (new DateTime(2027, 1, 9, 0, 0, 0, DateTimeKind.Local),
            TimeZoneInfo.CreateCustomTimeZone("b", TimeSpan.FromHours(1), "", ""));

        Assert.True(FieldEncoding.IsAmbiguous(today, berlin));
        Assert.False(FieldEncoding.IsAmbiguous(today, TimeZoneInfo.Utc));
        Assert.False(FieldEncoding.IsAmbiguous(DateTime.SpecifyKind(today, DateTimeKind.Unspecified), berlin));
    }

    /// <summary>Few authors and tags have most of the posts, so that conditions of very different sizes meet.</summary>
    private static Post AnyPost(Random random, int number) => new(
        $"{number}", random.Next(10) == 0 ? null : AnyWord(random, "a"),
        [.. Enumerable.Range(0, random.Next(4)).Select(_ => AnyWord(random, "t"))], random.Next(50),
        random.Next(4) == 0 ? null : random.Next(5));

    private static string AnyWord(Random random, string start) =>
        $"{start}{random.Next(random.Next(2) == 0 ? 2 : 150)}";

    private static (KvQuery<Post> Query, List<string> Ids) AnyQuery(
        Random random, IEnumerable<Post> posts, Setting setting)
    {
        var hasNulls = setting != Setting.BelowTheLevel;
        var conditions = Enumerable.Range(0, random.Next(1, 4)).Select(_ => AnyCondition(random, hasNulls)).ToList();
        var query = conditions.Select(one => one.Query).Aggregate((all, one) => all.And(one));
        var matches = posts.Where(post => conditions.TrueForAll(one => one.Test(post)))
            .OrderBy(post => post.Id, StringComparer.Ordinal);
        var descending = random.Next(2) == 0;
        var (index, sorted) = random.Next(hasNulls ? 3 : 1) switch
        {
            0 => ((KvIndex<Post>)ByScore, matches.OrderBy(post => post.Score)),
            1 => (ByAuthor, matches.OrderBy(post => post.Author, NullLast)),
            _ => (ByPair, matches.OrderBy(post => post.Author, NullLast).ThenBy(post => post.Day ?? int.MaxValue)),
        };
        return descending
            ? (query.OrderByDescending(index), [.. sorted.Reverse().Select(post => post.Id)])
            : (query.OrderBy(index), [.. sorted.Select(post => post.Id)]);
    }

    private static (KvQuery<Post> Query, Func<Post, bool> Test) AnyCondition(Random random, bool hasNulls)
    {
        var (author, tag, score) = (AnyWord(random, "a"), AnyWord(random, "t"), random.Next(50));
        var (authors, tags) = (Some("a"), Some("t"));
        return random.Next(hasNulls ? 14 : 7) switch
        {
            0 => (ByAuthor.Is(author), post => post.Author == author),
            1 => (ByAuthor.IsAnyOf(authors), post => authors.Contains(post.Author)),
            2 => (ByTag.Is(tag), post => post.Tags.Contains(tag)),
            3 => (ByTag.IsAnyOf(tags), post => post.Tags.Intersect(tags).Any()),
            4 => (ByScore.AtLeast(score), post => post.Score >= score),
            5 => (ByScore.LessThan(score), post => post.Score < score),
            6 => (ByAuthor.All(), post => post.Author is not null),
            7 => (ByAuthor.IsNull(), post => post.Author is null),
            8 => (ByTag.IsNull(), post => post.Tags is []),
            9 => (ByPair.HasFirst(author), post => post.Author == author),
            10 => (ByPair.Is((author, null)), post => post.Author == author && post.Day is null),
            11 => (ByAuthor.IsAnyOf(author, null), post => post.Author == author || post.Author is null),
            12 => (ByTag.IsAnyOf([.. tags, null]), post => post.Tags is [] || post.Tags.Intersect(tags).Any()),
            _ => (ByPair.Between((author, 1), (author, 3)), post => post.Author == author && post.Day is >= 1 and <= 3),
        };

        string[] Some(string start) => [.. Enumerable.Range(0, random.Next(40)).Select(_ => AnyWord(random, start))];
    }

    private async Task<List<string>> IdsAsync<T>(
        KvCollection<T> collection, KvQuery<T> query, IKvStore? store = null) =>
        await collection.FindAsync(store ?? _store, query).Select(entry => entry.Key).ToListAsync();

    /// <summary>Makes the definition and the values what the last release stores.</summary>
    private async Task WithoutNullsAsync()
    {
        var store = Posts.In(_store);
        await store.ChangeAsync(
            stored => stored!.WithChanged(stored.Indexes, index => index with { HasNulls = false }), default);
        var definition = store.Remembered!;
        await foreach (var (id, value, _) in store.ValuesAsync(new Scan(store.Keys.Values), default))
        {
            var coverage =
                Key.Of((byte[])[0, 0, 0, 0, .. Coverage.Of([.. definition.Indexes.Select(index => index.Number)])]);
            var old = value with
            {
                LocalEntries = [.. value.LocalEntries.Where(entry => StoredValue.NumberOf(entry) > 0), coverage],
                Version = definition.Version,
            };
            Assert.IsType<Done>(await _store.AskAsync(new Put(store.Keys.Value(id.Span), old.Encode()), null, default));
        }
    }

    [JsonConverter(typeof(JsonStringEnumConverter))]
    private enum Before
    {
        New,
        Paid,
    }

    [JsonConverter(typeof(JsonStringEnumConverter))]
    private enum After
    {
        New,
        Approved,
        Paid,
    }

    private sealed record Post(string Id, string? Author, string[] Tags, int Score, int? Day);

    private sealed record Link(Guid From, Guid? To);

    private sealed record Order<TState>(string Id, TState State);

    private sealed class Reports(List<long> reported) : IProgress<long>
    {
        public void Report(long value) => reported.Add(value);
    }

    /// <summary>Counts the values in the replies.</summary>
    private sealed class Watched(IKvStore store) : IKvStore
    {
        public int Values { get; set; }

        public async Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
        {
            var reply = await store.AskAsync(request, deadline, cancellation);
            Values += (reply as LookedUp)?.Rows.Length ?? (reply as Scanned)?.Rows.Length ?? 0;
            return reply;
        }
    }
}
