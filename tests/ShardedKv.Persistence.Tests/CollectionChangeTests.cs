using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

public sealed class DoubleCollectionChangeTests : CollectionChangeTests;

/// <summary>Conditional changes of one value, and changes of many.</summary>
public abstract class CollectionChangeTests(IKvStore? real = null)
{
    private static readonly KvIndex<Item, int> ByGroup = new("group", item => item.Group);
    private static readonly KvIndex<Item, string> ByName = new("name", item => item.Name) { IsUnique = true };
    private static readonly KvCollection<Item> Items = new("items", ByGroup);

    private readonly LevelStore _store = new(real ?? new KvTestRegion());
    private readonly List<KvRequest> _requests = [];

    [Theory, InlineData(false), InlineData(true)]
    public async Task Conditional_and_bulk_changes_equal_a_model(bool isUnique)
    {
        var (random, model, view) = (new Random(1), new Dictionary<string, Item>(), _store.WithPrefix("tenant/"));
        var items = isUnique ? new KvCollection<Item>("unique", ByGroup, ByName) : Items;
        for (var step = 0; step < 120; step++)
        {
            var (item, group) = (AnyItem(), random.Next(4));
            var seen = await items.GetEntryAsync(view, item.Name);
            Assert.Equal(model.GetValueOrDefault(item.Name), seen?.Value);
            var isStale = seen is null || random.Next(3) == 0;
            var revision = new Revision((seen?.Revision.Value ?? 1) + (isStale ? 1 : 0));
            Item[] matching = [.. model.Values.Where(one => one.Group >= group)];
            switch (random.Next(7))
            {
                case 0:
                    Assert.Equal(model.TryAdd(item.Name, item), await items.TryAddAsync(view, item.Name, item));
                    break;
                case 1:
                    Assert.Equal(!isStale, await items.TryReplaceAsync(view, item.Name, item, revision));
                    Array.ForEach<Item>(isStale ? [] : [item], Keep);
                    break;
                case 2:
                    Assert.Equal(!isStale && model.Remove(item.Name), await items.TryDeleteAsync(view, item.Name, revision));
                    break;
                case 3:
                    Assert.Equal(matching.Length, await items.UpdateManyAsync(view, ByGroup.AtLeast(group), Raise));
                    Array.ForEach([.. matching.Select(Raise)], Keep);
                    break;
                case 4:
                    Assert.Equal(matching.Length, await items.DeleteManyAsync(view, ByGroup.AtLeast(group)));
                    Array.ForEach(matching, one => model.Remove(one.Name));
                    break;
                default:
                    Item[] many = [.. Enumerable.Range(0, random.Next(15)).Select(_ => AnyItem())];
                    await items.PutManyAsync(view, many, one => one.Name);
                    Array.ForEach(many, Keep);
                    break;
            }

            string[] ids = [.. Enumerable.Range(0, 20).Select(_ => AnyItem().Name)];
            Assert.Equal(
                ids.Distinct().Where(model.ContainsKey).Select(id => model[id]),
                (await items.GetManyAsync(view, ids)).Select(entry => entry.Value));
            Assert.Equal(model.Values.Count(one => one.Group == group), await items.CountAsync(view, ByGroup.Is(group)));
        }

        Item AnyItem() => new($"{random.Next(15)}", random.Next(4));
        void Keep(Item item) => model[item.Name] = item;
        static Item Raise(Item item) => item with { Group = item.Group + 1 };
    }

    [Fact]
    public async Task Of_racing_conditional_writes_only_one_succeeds()
    {
        var store = new KvTestRegion { Reorders = true };
        Assert.Single(await RaceAsync(item => Items.TryAddAsync(store, "a", item)), isDone => isDone);
        var seen = (await Items.GetEntryAsync(store, "a"))!.Revision;
        Assert.Single(await RaceAsync(item => Items.TryReplaceAsync(store, "a", item, seen)), isDone => isDone);

        static Task<bool[]> RaceAsync(Func<Item, Task<bool>> write) =>
            Task.WhenAll(Enumerable.Range(0, 8).Select(group => write(new("a", group))));
    }

    [Fact]
    public async Task Updates_keep_the_properties_that_their_type_lacks()
    {
        var byGroup = new KvIndex<Older, int>("group", item => item.Group);
        var older = new KvCollection<Older>("items", byGroup);
        await Items.PutAsync(_store, "a", new("a", 1, "kept"));

        await older.TryReplaceAsync(_store, "a", new(2), (await older.GetEntryAsync(_store, "a"))!.Revision);
        await older.UpdateManyAsync(_store, byGroup.Is(2), _ => new(3));

        Assert.Equal(new("a", 3, "kept"), await Items.GetAsync(_store, "a"));
    }

    [Fact]
    public async Task A_value_that_stops_matching_before_its_turn_is_not_deleted()
    {
        await Items.PutManyAsync(_store, [new("a", 1), new("b", 1)], item => item.Name);
        var store = new LevelStore(_store)
        {
            After = request =>
                request is Lookup { Limit: 25 } ? Items.PutAsync(_store, "a", new("a", 2)) : Task.CompletedTask,
        };

        Assert.Equal(1, await Items.DeleteManyAsync(store, ByGroup.Is(1)));

        Assert.Equal("a", Assert.Single(await Items.ListAsync(_store).ToListAsync()).Key);
    }

    [Fact]
    public async Task Large_values_are_put_deleted_and_dropped_in_steps_of_few_bytes()
    {
        var (store, progress) = (Recorded(), new Reports());
        var large = Enumerable.Range(0, 12).Select(id => new Item($"{id}", id / 6, new('x', Steps.BytesMax * 2 / 5)));

        await Items.PutManyAsync(store, large, item => item.Name, progress);
        await Items.DeleteManyAsync(store, ByGroup.Is(0), progress);
        Assert.Equal([2, 4, 6, 8, 10, 12, 2, 4, 6], progress);
        Assert.Equal(6, _requests.OfType<PutMany>().Count());
        Assert.DoesNotContain(_requests, request => request is Put { Value.Length: > 100 });

        _requests.Clear();
        await Items.DropAsync(store);
        Assert.Equal([2, 2, 2], _requests.OfType<Transaction>().Select(one => one.Then.OfType<Delete>().Count()).Where(count => count > 0));
    }

    [Fact]
    public async Task Many_puts_follow_a_new_index_and_a_lock_and_say_that_a_failure_may_have_left_some()
    {
        Item[] both = [new("a", 1), new("b", 1)];
        await Items.PutManyAsync(_store, both, item => item.Name);
        await using (var held = await _store.LockAsync("load"))
        {
            await Items.PutManyAsync(_store.WithLock(held), both, item => $"locked-{item.Name}");
            Assert.Equal(2, await Items.DeleteManyAsync(_store, ByGroup.All()) - both.Length);
        }

        // Another process adds a unique index, while this one remembers the definition without it.
        var unique = new KvCollection<Item>("items", ByGroup, ByName);
        await unique.BuildIndexesAsync(new LevelStore(_store));
        var refusal = await Assert.ThrowsAsync<KvIndexException>(() => Items.PutManyAsync(_store, both, item => item.Name));
        Assert.Contains("does not define", refusal.Message, StringComparison.Ordinal);

        refusal = await Assert.ThrowsAsync<KvIndexException>(
            () => unique.PutManyAsync(_store, [new("same", 1), new("same", 2)], item => $"{item.Group}"));
        Assert.True(refusal.MayHaveBeenApplied);
        Assert.Equal(1, await unique.CountAsync(_store));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_lookup_waits_for_an_index_that_is_being_built_until_its_timeout(bool isHosted)
    {
        await new KvCollection<Item>("items").PutAsync(_store, "a", new("a", 1));
        var items = new KvCollection<Item>("items", ByGroup) { IsBuiltInBackground = isHosted };

        // Without a host that will add the index, a put does.
        await (isHosted ? Task.CompletedTask : items.PutAsync(_store, "b", new("b", 2)));
        var refusal = await Assert.ThrowsAsync<KvIndexException>(
            () => items.CountAsync(_store.WithTimeout(TimeSpan.FromMilliseconds(200)), ByGroup.Is(1)));
        Assert.Contains("until its timeout", refusal.Message, StringComparison.Ordinal);

        var waiting = items.CountAsync(_store.WithTimeout(TimeSpan.FromMinutes(1)), ByGroup.Is(1));
        await items.BuildIndexesAsync(_store);

        Assert.Equal(1, await waiting);
    }

    private LevelStore Recorded() => new(_store)
    {
        After = request =>
        {
            lock (_requests)
            {
                _requests.Add(request);
            }

            return Task.CompletedTask;
        },
    };

    private sealed class Reports : List<long>, IProgress<long>
    {
        public void Report(long value) => Add(value);
    }

    private sealed record Item(string Name, int Group, string? Note = null);

    private sealed record Older(int Group);
}
