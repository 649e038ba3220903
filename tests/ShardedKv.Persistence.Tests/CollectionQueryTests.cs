using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class DoubleCollectionQueryTests : CollectionQueryTests;

public abstract class CollectionQueryTests(IKvStore? real = null)
{
    private static readonly string[] Words = ["", "\0", "a", "a\0", "ab", "abc", "b", "{b}", "ä", "\uD7FF"];
    private static readonly KvIndex<Post, string> ByTitle = new("title", post => post.Title);
    private static readonly KvIndex<Post, long> ByScore = new("score", post => post.Score);
    private static readonly KvMultiIndex<Post, string> ByTag = new("tags", post => post.Tags);
    private static readonly KvCollection<Post> Posts = new("posts", ByTitle, ByScore, ByTag);

    private readonly LevelStore _store = new(real ?? new KvTestRegion());

    [Theory, InlineData(1, false), InlineData(2, true)]
    public async Task Lookups_pages_and_counts_equal_a_model_during_a_migration(int seed, bool isInTransaction)
    {
        await Posts.PutAsync(_store, "gone", new("", 0, []));
        await Posts.DeleteAsync(_store, "gone");
        await GlobalIndexes.GiveAsync(_store, Posts.Name);

        await Lookups_pages_and_counts_equal_a_model(seed, isInTransaction);

        Assert.Equal(CollectionLayout.Migrating, await GlobalIndexes.LayoutAsync(_store, Posts.Name));
    }

    [Theory, InlineData(1, false), InlineData(2, true)]
    public async Task Lookups_pages_and_counts_equal_a_model(int seed, bool isInTransaction)
    {
        var (random, model) = (new Random(seed), new SortedDictionary<string, Post>(StringComparer.Ordinal));
        for (var round = 0; round < 30; round++)
        {
            (string Id, Post? Post)[] changes = [.. Enumerable.Range(0, 6).Select(_ => RandomChange(random))];
            await _store.TransactAsync(async transaction =>
            {
                foreach (var (id, post) in changes)
                {
                    await (post is null ? Posts.DeleteAsync(transaction, id) : Posts.PutAsync(transaction, id, post));
                    _ = post is null ? model.Remove(id) : (model[id] = post) is not null;
                }

                await (isInTransaction && round > 0 ? CompareAsync(transaction) : Task.CompletedTask);
            });
            await (isInTransaction ? Task.CompletedTask : CompareAsync(null));
        }

        async Task CompareAsync(KvTransaction? within)
        {
            var size = random.Next(1, 8);
            Assert.Equal(model.Count, await (within is null ? Posts.CountAsync(_store) : Posts.CountAsync(within)));
            Assert.Equal(model.Keys, await PagesAsync(size, after =>
                within is null ? Posts.ListPageAsync(_store, size, after) : Posts.ListPageAsync(within, size, after)));
            foreach (var (query, expected) in Enumerable.Range(0, 6).Select(_ => RandomQuery(random, model)))
            {
                var found = within is null ? Posts.FindAsync(_store, query) : Posts.FindAsync(within, query);
                Assert.Equal(expected, await found.Select(entry => entry.Key).ToListAsync());
                Assert.Equal(
                    expected.Count,
                    await (within is null ? Posts.CountAsync(_store, query) : Posts.CountAsync(within, query)));
                Assert.Equal(expected, await PagesAsync(size, after => within is null
                    ? Posts.FindPageAsync(_store, query, size, after)
                    : Posts.FindPageAsync(within, query, size, after)));
            }
        }
    }

    [Theory, InlineData(1, false), InlineData(150, false), InlineData(1_000_000, false), InlineData(150, true)]
    public async Task A_loop_that_moves_each_value_ahead_changes_it_once_and_ends(long step, bool isDescending)
    {
        await FillAsync(250);
        var (query, change) = isDescending ? (ByScore.All().Descending(), -step) : (ByScore.All(), step);

        await foreach (var (id, post, _, _) in Posts.FindAsync(_store, query).Take(1_000))
        {
            await Posts.PutAsync(_store, id, post with { Score = post.Score + change });
        }

        Assert.Equal(
            Enumerable.Range(0, 250).Select(score => score + change),
            await Posts.ListAsync(_store).Select(entry => entry.Value.Score).Order().ToListAsync());
    }

    [Theory, InlineData(1), InlineData(-1)]
    public async Task A_loop_ends_even_if_the_lookup_cannot_remember_its_results(int direction)
    {
        await FillAsync(250);
        var query = direction > 0 ? ByScore.All() : ByScore.All().Descending();
        var (lookup, changes) =
            (new IndexLookup<Post>(Posts, new(Posts, _store), query.Fields) { RememberedMax = 10 }, 0);

        await foreach (var (id, post, _, _) in lookup.FindAsync(CancellationToken.None).Take(1_000))
        {
            await Posts.PutAsync(_store, id, post with { Score = direction * (1_000 + changes++) });
        }

        Assert.Equal(250, changes);
    }

    [Fact]
    public void Half_a_character_is_refused_with_the_name_of_the_index()
    {
        var titles = new KvIndex<string, string>("titles", title => title);

        var refusal = Assert.Throws<EncoderFallbackException>(() => titles.Is("\ud83d"));

        Assert.Contains("'titles'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_goes_on_behind_a_deleted_value_and_stays_within_its_query()
    {
        await FillAsync(10);
        var first = await Posts.FindPageAsync(_store, ByScore.All(), 3);
        await Posts.DeleteAsync(_store, first.Entries[^1].Key);

        Assert.Equal("3", (await Posts.FindPageAsync(_store, ByScore.All(), 3, first.Next)).Entries[0].Key);
        Assert.Equal("3", (await Posts.FindPageAsync(_store, ByScore.LessThan(9), 3, first.Next)).Entries[0].Key);
        await Assert.ThrowsAsync<ArgumentException>(
            () => Posts.FindPageAsync(_store, ByScore.AtLeast(7), 3, first.Next));
        Assert.Equal(first.Next, Uri.EscapeDataString(first.Next!));

        // Applications keep cursors, so these texts must go on working. The last release reads and writes the first.
        const string ofLastRelease = "gAAAAAAAAAACADMATNOoJg";
        var before = new LevelStore(_store) { Level = FeatureLevels.Lookups - 1 };
        Assert.Equal("3", (await Posts.FindPageAsync(_store, ByScore.All(), 3, ofLastRelease)).Entries[0].Key);
        Assert.Equal("gAAAAAAAAAACADMAdUfNYA", first.Next);
        await Posts.PutAsync(_store, "2", first.Entries[^1].Value);
        Assert.Equal(ofLastRelease, (await Posts.FindPageAsync(before, ByScore.All(), 3)).Next);
    }

    [Fact]
    public async Task Mistaken_queries_are_refused_with_the_reason()
    {
        await FillAsync(3);
        var ofIds = (await Posts.ListPageAsync(_store, 1)).Next;
        var own = (await Posts.FindPageAsync(_store, ByScore.All(), 1)).Next!;
        string?[] cursors = [ofIds, own[..^1], own[..^3], $"{own} ", "!", "AA", new string('A', 9_000)];
        foreach (var cursor in cursors)
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(
                () => Posts.FindPageAsync(_store, ByScore.All(), 1, cursor));
            Assert.Contains("of the index 'score'", refusal.Message, StringComparison.Ordinal);
        }

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Posts.ListPageAsync(_store, 0));
        Assert.Throws<ArgumentException>(() => ByScore.All().Descending().And(ByTitle.All().Descending()));
        Assert.Throws<ArgumentException>(
            () => ByScore.IsAnyOf(Enumerable.Range(0, 10_001).Select(number => (long)number)));
        Assert.Throws<ArgumentNullException>(() => ByTitle.Is(null!));
        Assert.Throws<ArgumentOutOfRangeException>(() => KvPaging.Page(0, 20));
        await Assert.ThrowsAsync<ArgumentException>(
            () => Posts.CountAsync(_store, ByScore.All().OrderBy(new KvIndex<Post, int>("other", _ => 0))));
    }

    [Fact]
    public async Task Every_value_that_can_be_stored_can_be_replaced_and_deleted()
    {
        var posts = new KvCollection<Post>("posts", [.. Enumerable.Range(0, 4)
            .Select(number => new KvMultiIndex<Post, string>($"tags{number}", post => post.Tags) { IsUnique = true })]);

        await posts.PutAsync(_store, "a", Tagged(0, 75));
        var refusal = await Assert.ThrowsAsync<KvIndexException>(() => posts.PutAsync(_store, "a", Tagged(0, 76)));
        await posts.PutAsync(_store, "a", Tagged(100, 75));

        Assert.Contains("'a' of 'posts' needs 304 index entries", refusal.Message, StringComparison.Ordinal);
        Assert.True(await posts.DeleteAsync(_store, "a"));

        static Post Tagged(int first, int count) => new("", 0, [.. Enumerable.Range(first, count).Select(n => $"{n}")]);
    }

    [Fact]
    public async Task A_lookup_finds_a_value_that_gets_another_tag_behind_it()
    {
        await Posts.PutAsync(_store, "z", new("", 0, ["x"]));
        var store = Watched(
            request =>
                request is Lookup { Limit: 25 } ? Posts.PutAsync(_store, "z", new("", 0, ["a", "x"])) : Task.Delay(0));

        Assert.Equal("z", (await Posts.FindAsync(store, ByTag.All()).SingleAsync()).Key);
    }

    [Fact]
    public async Task Several_unique_fields_are_built_later_and_each_is_enforced()
    {
        var byAlias = new KvMultiIndex<Post, string>("aliases", post => post.Tags) { IsUnique = true };
        var later = new KvCollection<Post>("posts", ByTitle, ByScore, ByTag, byAlias);
        for (var id = 0; id < 8; id++)
        {
            await Posts.PutAsync(_store, $"{id}", new("", 0, [.. Enumerable.Range(100, 100).Select(n => $"{id}-{n}")]));
        }

        await later.BuildIndexesAsync(_store);

        var refusal = await Assert.ThrowsAsync<KvIndexException>(
            () => later.PutAsync(_store, "x", new("", 0, ["free", "7-199"])));
        Assert.Equal(("7", 8), (refusal.ConflictingId, await later.CountAsync(_store, byAlias.All())));
        await later.PutAsync(_store, "7", new("", 0, ["7-0", "7-0"]));
        await later.PutAsync(_store, "x", new("", 0, ["free", "7-199"]));
    }

    [Fact]
    public async Task A_drop_of_an_index_fails_only_the_lookups_that_begin_after_it()
    {
        await FillAsync(3);
        var store = Watched(
            request => request is Lookup { Limit: 25 } ? Posts.DropIndexAsync(_store, "score") : Task.CompletedTask);

        // An index is read at one instant, so a drop after that cannot make the result wrong.
        await Posts.FindAsync(store, ByScore.All()).FirstAsync();
        await Assert.ThrowsAsync<KvIndexException>(() => Posts.FindAsync(store, ByScore.All()).FirstAsync().AsTask());
    }

    [Fact]
    public async Task The_first_puts_of_many_callers_write_the_definition_once()
    {
        var definitions = 0;
        var store = Watched(request =>
        {
            Interlocked.Add(ref definitions, request is Transaction { Then.Length: >= 32 } ? 1 : 0);
            return Task.Delay(5);
        });

        await Task.WhenAll(Enumerable.Range(0, 64).Select(id => id % 2 == 0
            ? Posts.PutAsync(store, $"{id}", new("", id, []))
            : store.TransactAsync(transaction => Posts.PutAsync(transaction, $"{id}", new("", id, [])))));

        Assert.Equal((1, 64), (definitions, await Posts.CountAsync(_store, ByScore.All())));
    }

    [Fact]
    public async Task A_check_names_a_changed_function()
    {
        await FillAsync(250);
        await Posts.PutAsync(_store, "newest", new("Title", 0, ["a", "b"]));
        var lower = new KvCollection<Post>(
            "posts", new KvIndex<Post, string>("title", post => post.Title?.ToLowerInvariant()), ByScore, ByTag);

        Assert.Empty(await Posts.CheckIndexesAsync(_store));
        Assert.StartsWith(
            "The index 'title' of 'posts' computes another field for 'newest'",
            Assert.Single(await lower.CheckIndexesAsync(_store)),
            StringComparison.Ordinal);
        Assert.Empty(await new KvCollection<Post>("posts").CheckIndexesAsync(_store));
    }

    private static (string, Post?) RandomChange(Random random) => (
        $"{random.Next(40)}",
        random.Next(5) == 0 ? null : new Post(
            random.Next(8) == 0 ? null : Words[random.Next(Words.Length)],
            0,
            random.Next(8) == 0 ? null : random.GetItems([.. Words, null], random.Next(5))));

    private static (KvQuery<Post>, List<string>) RandomQuery(Random random, IDictionary<string, Post> model)
    {
        var (index, isDescending) = (random.Next(2) == 0 ? ByTitle : ByTag, random.Next(2) == 0);
        var (query, matches) = RandomCondition(random, index, mayBeExact: true);
        var (other, matchesOther) = RandomCondition(random, index, mayBeExact: index == ByTitle);
        var entries = model
            .SelectMany(one => (index == ByTitle ? [one.Value.Title] : one.Value.Tags ?? []).OfType<string>()
                .Where(field => matches(field) && matchesOther(field)).Select(field => (Field: field, Id: one.Key)))
            .OrderBy(entry => entry.Field, StringComparer.Ordinal).Select(entry => entry.Id);
        return (
            isDescending ? query.Descending().And(other) : query.And(other),
            [.. (isDescending ? entries.Reverse() : entries).Distinct()]);
    }

    private static (KvQuery<Post>, Func<string, bool>) RandomCondition(
        Random random, KvIndex<Post, string> index, bool mayBeExact)
    {
        var word = Words[random.Next(Words.Length)];
        return random.Next(9) switch
        {
            0 when mayBeExact => (index.Is(word), field => field == word),
            1 => (index.AtLeast(word), field => string.CompareOrdinal(field, word) >= 0),
            2 => (index.AtMost(word), field => string.CompareOrdinal(field, word) <= 0),
            3 => (index.GreaterThan(word), field => string.CompareOrdinal(field, word) > 0),
            4 => (index.LessThan(word), field => string.CompareOrdinal(field, word) < 0),
            5 when mayBeExact => (index.StartsWith(word), field => field.StartsWith(word, StringComparison.Ordinal)),
            _ => (index.All(), _ => true),
        };
    }

    private static async Task<List<string>> PagesAsync(int size, Func<string?, Task<KvPage<Post>>> read)
    {
        var page = await read(null);
        List<string> ids = [.. page.Entries.Select(entry => entry.Key)];
        while (page.Next is not null)
        {
            Assert.Equal(size, page.Entries.Count);
            page = await read(page.Next);
            Assert.NotEmpty(page.Entries);
            ids.AddRange(page.Entries.Select(entry => entry.Key));
        }

        return ids;
    }

    private Task FillAsync(int count) => _store.TransactAsync(transaction => Task.WhenAll(
        Enumerable.Range(0, count).Select(id => Posts.PutAsync(transaction, $"{id}", new(null, id, null)))));

    private LevelStore Watched(Func<KvRequest, Task> action) => new(_store) { After = action };

    private sealed record Post(string? Title, long Score, string?[]? Tags);
}
