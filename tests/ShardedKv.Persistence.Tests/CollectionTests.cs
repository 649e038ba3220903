using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Journals;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class CollectionTests : DoubleSpec
{
    private static readonly KvIndex<User, string> ByCity = new("city", user => user.City);
    private static readonly KvIndex<User, int> ByNumber = new("number", user => user.Number) { IsUnique = true };
    private static readonly KvCollection<User> Old = new("users", ByCity);
    private static readonly KvCollection<User> Users = new("users", ByCity, ByNumber);

    [Fact]
    public async Task Indexes_equal_a_model_after_random_changes_and_leave_nothing_behind()
    {
        var (random, model, view) =
            (new Random(1), new Dictionary<string, User>(), Store.WithPrefix("tenant/"));
        string?[] cities = [null, "", "a", "a\0", "ab", "{b}"];
        for (var step = 0; step < 500; step++)
        {
            var (id, user) = ($"{random.Next(20)}", new User(cities[random.Next(cities.Length)], random.Next(-15, 15)));
            var rival = model.FirstOrDefault(other => other.Key != id && other.Value.Number == user.Number).Key;
            if (random.Next(4) == 0)
            {
                Assert.Equal(model.Remove(id), await Users.DeleteAsync(view, id));
            }
            else if (rival is not null)
            {
                Assert.Equal(rival, (await RefusedAsync("unique", () => Users.PutAsync(view, id, user))).ConflictingId);
            }
            else
            {
                await Users.PutAsync(view, id, model[id] = user);
            }

            var city = user.City ?? "";
            Assert.Equal(
                model.Keys.Where(one => model[one].City == city).Order(StringComparer.Ordinal),
                await IdsAsync(Users, view, ByCity.Is(city)));
            Assert.Equal(
                model.Keys.Where(one => model[one].Number is >= -5 and <= 5).OrderBy(one => -model[one].Number),
                await IdsAsync(Users, view, ByNumber.Between(-5, 5).Descending()));
        }

        Assert.Empty(await Users.ListAsync(Store).ToListAsync());
        await view.TransactAsync(attempt => Task.WhenAll(model.Keys.Select(id => Users.DeleteAsync(attempt, id))));
        Assert.Equal(0, await ContentRowsAsync());
    }

    [Fact]
    public async Task Fields_sort_as_their_values_do()
    {
        await InOrderAsync(long.MinValue, -256, -1, 0, 255, 256, long.MaxValue);
        await InOrderAsync<ulong>(0, long.MaxValue, ulong.MaxValue);
        await InOrderAsync(double.MinValue, -1.5, -double.Epsilon, 0, double.Epsilon, 2, double.MaxValue);
        await InOrderAsync(decimal.MinValue, -1.10m, -1m, 0m, 1e-28m, 9.99m, 10m, decimal.MaxValue);
        await InOrderAsync("", "\0", "A", "a", "a\0", "aa", "ä", "😀");
        await InOrderAsync(DayOfWeek.Sunday, DayOfWeek.Friday);
        await InOrderAsync(false, true);
        await InOrderAsync(
            DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(9)), DateTimeOffset.UnixEpoch.AddTicks(1));
        await InOrderAsync(("a", 2), ("a", 10), ("ab", -1));
        Assert.Throws<ArgumentException>(() => new KvIndex<User, string[]>("many", _ => []));

        async Task InOrderAsync<T>(params T[] fields)
        {
            var index = new KvIndex<int, T>("field", place => fields[place]);
            var (store, places) = (new KvTestRegion(), new KvCollection<int>("places", index));
            string[] ids = [.. fields.Select((_, place) => $"{9 - place}")];
            await Task.WhenAll(ids.Select((id, place) => places.PutAsync(store, id, place)));
            Assert.Equal(ids[1..], await IdsAsync(places, store, index.AtLeast(fields[1])));
            Assert.Equal(ids[..2], await IdsAsync(places, store, index.AtMost(fields[1])));
            Assert.Empty(await IdsAsync(places, store, index.Between(fields[^1], fields[0])));
        }
    }

    [Fact]
    public async Task Of_racing_puts_only_one_gets_a_unique_field()
    {
        var store = new KvTestRegion { Reorders = true }.WithTimeout(Patience);
        var failures = await Task.WhenAll(Enumerable.Range(0, 8)
            .Select(id => Record.ExceptionAsync(() => Users.PutAsync(store, $"{id}", new User("a", 1)))));

        Assert.Equal(7, failures.OfType<KvIndexException>().Count());
        await RefusedAsync("unique", () => store.TransactAsync(attempt =>
            Task.WhenAll(Users.PutAsync(attempt, "x", new("a", 2)), Users.PutAsync(attempt, "y", new("a", 2)))));
        Assert.Equal(1, await Users.ListAsync(store).CountAsync());
    }

    [Fact]
    public async Task A_later_index_is_built_refuses_old_writers_and_can_be_dropped()
    {
        for (var id = 0; id <= 150; id++)
        {
            await Old.PutAsync(Store, $"{id}", new User("a", id % 150, new string('x', 100_000)));
        }

        var index = new KvIndex<User, int>("number", user => user.Number) { IsUnique = true, IsOptional = true };
        var optional = new KvCollection<User>("users", ByCity, index);
        await optional.BuildIndexesAsync(Store);
        Assert.Single(await Old.GetIndexesAsync(Store));
        await RefusedAsync("'150' has the same field as '0'", () => Users.BuildIndexesAsync(Store));
        await RefusedAsync("not complete", () => IdsAsync(Users, Store, ByNumber.All()));
        await RefusedAsync("does not define", () => Old.PutAsync(Store, "x", new User("a", -1)));
        await optional.PutAsync(Store, "150", new User("a", 150));
        await Users.BuildIndexesAsync(Store);

        Assert.Equal([new("city", true), new("number", true)], await Old.GetIndexesAsync(Store));
        Assert.Equal(Enumerable.Range(0, 151).Select(id => $"{id}"), await IdsAsync(Users, Store, ByNumber.All()));
        Assert.True(await Old.DropIndexAsync(Store, "number"));
        await Old.PutAsync(Store, "0", new User("b", 1));
        Assert.Equal(151, await ContentRowsAsync());
    }

    [Fact]
    public async Task An_old_writer_that_a_whole_build_overtakes_is_refused()
    {
        await Old.PutAsync(Store, "1", new User("a", 1));

        await RefusedAsync("does not define", () => Store.TransactAsync(async attempt =>
        {
            await Old.PutAsync(attempt, "2", new User("a", 2));
            await Users.BuildIndexesAsync(Store);
        }));
    }

    [Fact]
    public async Task An_index_that_is_dropped_during_its_build_is_built_again()
    {
        await Old.PutAsync(Store, "1", new User("a", 1));
        var drops = 0;
        var store = new After<Lookup>(
            Store, async () => drops += drops == 0 && await Old.DropIndexAsync(Store, "number") ? 1 : 0);

        await Users.BuildIndexesAsync(store);

        Assert.Equal(1, drops);
        Assert.Equal(["1"], await IdsAsync(Users, Store, ByNumber.All()));
    }

    [Fact]
    public async Task A_lookup_never_shows_a_value_under_a_field_that_it_no_longer_has()
    {
        await Old.PutAsync(Store, "1", new User("a", 1));
        Func<Task> change = () => Task.CompletedTask;
        var store = new After<Lookup>(Store, () => change());
        await Old.CountAsync(store, ByCity.All());
        change = () => Old.PutAsync(Store, "1", new User("b", 1));

        Assert.All(await Old.FindAsync(store, ByCity.Is("a")).ToListAsync(), one => Assert.Equal("a", one.Value.City));
    }

    [Fact]
    public async Task A_forgotten_await_commits_nothing()
    {
        var slow = new After<Get>(Store, () => new TaskCompletionSource().Task);
        await Assert.ThrowsAsync<InvalidOperationException>(() => slow.TransactAsync(attempt =>
        {
            attempt.Put("key", 1);
            _ = Old.PutAsync(attempt, "1", new User("a", 1));
            return Task.CompletedTask;
        }));

        Assert.Equal(0, await Store.CountAsync(""));
    }

    [Fact]
    public async Task A_field_that_the_serializer_loses_is_refused()
    {
        var lists = new KvCollection<List<int>>("lists", new KvIndex<List<int>, int>("room", list => list.Capacity));

        await RefusedAsync("serialized and read again", () => lists.PutAsync(Store, "1", new List<int>(capacity: 9)));
    }

    [Fact]
    public async Task A_changed_index_under_its_old_name_fails_with_the_reason()
    {
        await Old.PutAsync(Store, "1", new User("a", 1));
        var upper = new KvIndex<User, string>("city", user => user.City?.ToUpperInvariant());
        var numeric = new KvCollection<User>("users", new KvIndex<User, int>("city", user => user.Number));

        await RefusedAsync("new name", () => IdsAsync(new KvCollection<User>("users", upper), Store, upper.All()));
        await RefusedAsync("new name", () => numeric.PutAsync(Store, "2", new User("a", 2)));
        await RefusedAsync("allows 1024", () => Old.PutAsync(Store, "2", new User(new string('a', 1_024), 2)));
    }

    [Fact]
    public async Task A_rebuild_replaces_the_collections_of_its_read_model()
    {
        var journal = new JournalDriver(Start(store: Store), "a");
        await journal.Write(journal.Events(1, 3));
        Queries.Projections.Start(new KvProjection("p", null, CountAsync) { ReadModelPrefix = "use" });
        await Queries.Projections.WaitAsync("p", Patience);
        await Queries.Projections.RebuildAsync("p");
        await Queries.Projections.WaitForRebuildAsync("p", Patience);

        Assert.Equal(3, (await Users.GetAsync(Store, "a"))!.Number);
        await UntilAsync(async () => await ContentRowsAsync() == 2);
        Queries.Projections.Start(new KvProjection("outside", null, CountAsync) { ReadModelPrefix = "other/" });
        await UntilAsync(async () => (await Queries.Projections.GetStatusAsync("outside")).Error is not null);

        static async Task CountAsync(object envelope, KvTransaction attempt) =>
            await Users.PutAsync(attempt, "a", new User("a", ((await Users.GetAsync(attempt, "a"))?.Number ?? 0) + 1));
    }

    private static async Task<KvIndexException> RefusedAsync(string reason, Func<Task> call)
    {
        var refusal = await Assert.ThrowsAsync<KvIndexException>(call);
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        return refusal;
    }

    private static async Task<List<string>> IdsAsync<T>(KvCollection<T> collection, IKvStore store, KvQuery<T> query) =>
        await collection.FindAsync(store, query).Select(found => found.Key).ToListAsync();

    private async Task<int> ContentRowsAsync() =>
        (await ReservedRowsAsync(Store)).Count(row => row.Key.Span[16..].StartsWith("j.c"u8));

    private sealed record User(string? City, int Number, string? Note = null);

    private sealed class After<TRequest>(IKvStore store, Func<Task> change) : IKvStore
    {
        public async Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
        {
            var reply = await store.AskAsync(request, deadline, cancellation);
            await (request is TRequest ? change() : Task.CompletedTask);
            return reply;
        }
    }
}
