using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

/// <summary>Collections while releases come and go, and after a part of their rows was lost.</summary>
public sealed class CollectionLifeTests
{
    private static readonly KvIndex<User, string> ByCity = new("city", user => user.City);
    private static readonly KvIndex<User, int> ByAge = new("age", user => user.Number % 7);
    private static readonly KvIndex<User, int> ByNumber = new("number", user => user.Number) { IsUnique = true };
    private static readonly KvCollection<User> First = new("users", ByCity);
    private static readonly KvCollection<User> Second = new("users", ByCity, ByAge);
    private static readonly KvCollection<User> Unique = new("users", ByCity, ByNumber);
    private static readonly CollectionKeys Keys = new(Key.FromText("users"));

    private readonly KvTestRegion _store = new();

    [Fact]
    public async Task A_put_and_a_lookup_are_one_request_each_and_a_unique_field_that_stays_needs_no_other_key()
    {
        var (requests, uniques) = (new List<KvRequest>(), new KvCollection<User>("uniques", ByCity, ByNumber));
        var store = new LevelStore(_store);
        await Second.PutAsync(store, "a", new("x", 1));
        await uniques.PutAsync(store, "a", new("x", 1));

        // The first lookup of an index checks a sample of its values.
        await IdsAsync(Second, ByCity.All(), store);
        store.After = request => Task.Run(() => requests.Add(request));

        await Second.PutAsync(store, "a", new("y", 2));
        Assert.Equal(["a"], await IdsAsync(Second, ByCity.Is("y"), store));
        await uniques.PutAsync(store, "a", new("y", 1));

        Assert.True(
            requests is [Put, Lookup, Get, Transaction { If.Length: 1, Then.Length: 1 }], string.Join('\n', requests));
    }

    [Theory, InlineData(3, 0), InlineData(900, 0), InlineData(3, 100_000)]
    public async Task A_program_that_lacks_an_index_can_put_and_lookups_find_its_values(int count, int bytes)
    {
        await Second.PutAsync(_store, "new", new("x", 1));
        for (var id = 0; id < count; id++)
        {
            await First.PutAsync(_store, $"{id:000}", new("x", id, new string('x', bytes)));
        }

        string[] expected = [.. Enumerable.Range(0, count).Where(id => id % 7 == 1).Select(id => $"{id:000}"), "new"];
        Assert.Equal(expected, await IdsAsync(Second, ByAge.Is(1), _store.WithReadTier(ReadTier.Eventual)));
        Assert.Equal(count + 1, await Second.CountAsync(_store, ByAge.All()));
        Assert.Equal(expected, await IdsAsync(Second, ByAge.Is(1)));
        Assert.All(await ValuesAsync(), value => Assert.Equal(3, value.LocalEntries.Length));
    }

    [Fact]
    public async Task A_value_that_an_index_cannot_take_fails_only_the_lookups_that_match_it()
    {
        var byNote = new KvIndex<User, string>("note", user => user.Note);
        var noted = new KvCollection<User>("users", ByCity, byNote);
        await noted.PutAsync(_store, "a", new("x", 1, "n"));
        await First.PutAsync(_store, "long", new("x", 2, new string('z', 2_000)));

        Assert.Equal(["a"], await IdsAsync(noted, byNote.LessThan("z")));
        var failure = await Assert.ThrowsAsync<KvIndexException>(() => IdsAsync(noted, byNote.StartsWith("z")));
        Assert.Contains("'long'", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<KvValueException>(
            () => First.PutAsync(_store, "large", new("x", 3, new string('z', 1_000_000))));
    }

    [Fact]
    public async Task The_store_keeps_the_indexes_of_two_programs_at_most()
    {
        await ProgramOf("a").PutAsync(_store, "a", new("x", 1));
        await ProgramOf("b").PutAsync(_store, "b", new("x", 1));

        await Assert.ThrowsAsync<KvIndexException>(() => First.PutAsync(_store, "c", new("x", 1)));

        static KvCollection<User> ProgramOf(string name) => new(
            "users", [.. Enumerable.Range(0, 16).Select(one => new KvIndex<User, int>($"{name}{one}", _ => one))]);
    }

    [Fact]
    public async Task Programs_with_different_indexes_keep_each_others_entries()
    {
        var byName = new KvIndex<User, string>("note", user => user.Note);
        var (other, writes) = (new KvCollection<User>("users", ByCity, byName), 0);
        await Second.PutAsync(_store, "a", new("x", 1, "n"));
        await other.BuildIndexesAsync(_store);
        var store = new LevelStore(_store) { After = request => Task.FromResult(writes += request.IsWrite ? 1 : 0) };

        Assert.Equal(["a"], await IdsAsync(Second, ByAge.Is(1), store));
        Assert.Equal(["a"], await IdsAsync(other, byName.Is("n"), store));
        Assert.Equal(0, writes);
    }

    [Fact]
    public async Task A_process_that_remembers_an_older_definition_cannot_pass_a_unique_index()
    {
        var older = new LevelStore(_store);
        await First.PutAsync(older, "a", new("x", 1));
        await Unique.BuildIndexesAsync(_store);

        var refusal = await Assert.ThrowsAsync<KvIndexException>(() => First.PutAsync(older, "b", new("x", 1)));
        Assert.Equal(("number", 1), (refusal.Index, await First.CountAsync(_store)));
        await First.DropIndexAsync(_store, "number");
        await First.PutAsync(older, "b", new("x", 1));
        Assert.All(
            await ValuesAsync(), value => Assert.Equal((0, 2), (value.Entries.Length, value.LocalEntries.Length)));
    }

    [Theory, InlineData(5_000), InlineData(300_000)]
    public async Task Large_values_are_found_in_their_order(int bytes)
    {
        string[] ids = [.. Enumerable.Range(10, 30).Select(id => $"{id}")];
        await Task.WhenAll(ids.Select(id => First.PutAsync(_store, id, new("x", 0, new string('x', bytes)))));

        Assert.Equal(ids, await IdsAsync(First, ByCity.Is("x")));
    }

    [Fact]
    public async Task A_migration_keeps_every_result_and_every_cursor_at_each_of_its_steps()
    {
        var (writer, steps, model) = (new LevelStore(_store), 0, new SortedSet<int>());
        for (var number = 0; number < 20; number++)
        {
            await PutAsync(number);
        }

        await GlobalIndexes.GiveAsync(writer, "users");
        var cursor = (await Unique.FindPageAsync(writer, ByNumber.All(), 5)).Next;
        using var turn = new SemaphoreSlim(1);
        var migrating = new LevelStore(_store) { After = _ => StepAsync() };

        Assert.True(await Unique.MigrateAsync(migrating));

        Assert.False(await Unique.MigrateAsync(_store));
        Assert.Equal(2 * model.Count, await _store.ScanAsync(new Scan(Keys.AllContents)).CountAsync());
        Assert.All(await DefinitionsAsync(), copy => Assert.StartsWith("2\t", copy, StringComparison.Ordinal));

        async Task StepAsync()
        {
            await turn.WaitAsync();
            try
            {
                await (++steps % 4 == 0 ? PutAsync(20 + steps) : Task.CompletedTask);
                var page = await Unique.FindPageAsync(writer, ByNumber.All(), 100, cursor);
                Assert.Equal(model.Skip(5), page.Entries.Select(one => one.Value.Number));
                Assert.Equal(model.Count, await Unique.CountAsync(writer, ByCity.Is("x")));
                await Assert.ThrowsAsync<KvIndexException>(() => Unique.PutAsync(writer, "rival", new("x", 3)));
            }
            finally
            {
                turn.Release();
            }
        }

        Task PutAsync(int number) => Unique.PutAsync(writer, $"{number}", new("x", model.Add(number) ? number : 0));
    }

    [Fact]
    public async Task Lookups_leave_global_indexes_as_they_are_and_the_first_put_begins_their_migration()
    {
        await Unique.PutAsync(_store, "a", new("x", 1));
        await GlobalIndexes.GiveAsync(_store, "users");

        Assert.Equal(["a"], await IdsAsync(Unique, ByCity.Is("x")));
        Assert.Equal(CollectionLayout.Global, await GlobalIndexes.LayoutAsync(_store, "users"));
        await Unique.PutAsync(_store, "b", new("x", 2));

        Assert.Equal(CollectionLayout.Migrating, await GlobalIndexes.LayoutAsync(_store, "users"));
        Assert.Equal(["a", "b"], await IdsAsync(Unique, ByCity.Is("x")));
    }

    [Fact]
    public async Task A_collection_that_a_restore_has_brought_only_in_part_is_not_due_for_a_migration()
    {
        await First.PutAsync(_store, "a", new("x", 1));
        await GlobalIndexes.GiveAsync(_store, "users");
        Assert.Equal([Keys.Name], (await CollectionChanges.FindUnmigratedAsync(_store)).Names);

        await _store.AskAsync(new Transaction([], [new Delete(Keys.Definition(9))], []));

        Assert.Empty((await CollectionChanges.FindUnmigratedAsync(_store)).Names);
    }

    [Fact]
    public async Task A_migration_after_a_loss_lets_lookups_find_the_values_that_a_global_index_lacked()
    {
        await Second.PutAsync(_store, "new", new("x", 1));
        await First.PutAsync(_store, "older than the index", new("x", 1));
        await GlobalIndexes.GiveAsync(_store, "users");
        await new CollectionMending(new(_store, Keys)).RunAsync(isRepeated: false, CancellationToken.None);

        await First.MigrateAsync(_store);

        Assert.Equal(["new", "older than the index"], await IdsAsync(Second, ByAge.Is(1)));
        Assert.Empty(await CollectionNotes.FirstAsync(_store, 10));
    }

    [Fact]
    public async Task A_value_without_room_for_local_entries_is_noted_and_the_collection_serves_until_it_goes()
    {
        await First.PutAsync(_store, "a", new("x", 1));
        await GlobalIndexes.GiveAsync(_store, "users");
        var full = new StoredValue(new byte[StoreLimits.ValueBytesCeiling - 8], [], [], 0).Encode();
        await _store.AskAsync(new Transaction([], [new Put(Keys.Value("full"u8), full)], []));

        await Assert.ThrowsAsync<KvValueException>(() => First.MigrateAsync(_store));

        Assert.Contains("'full'", Assert.Single(await CollectionNotes.FirstAsync(_store, 10)).Note.Text);
        await First.PutAsync(_store, "b", new("x", 2));
        Assert.Equal(["a", "b"], await IdsAsync(First, ByCity.Is("x")));
        await First.DeleteAsync(_store, "full");
        Assert.True(await First.MigrateAsync(_store));
        Assert.Empty(await CollectionNotes.FirstAsync(_store, 10));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_dropped_collection_is_empty_until_a_put_creates_it_anew(bool isLocal)
    {
        var other = new LevelStore(_store);
        await Unique.PutAsync(other, "a", new("x", 1));
        await (isLocal ? Task.CompletedTask : GlobalIndexes.GiveAsync(other, "users"));

        Assert.True(await First.DropAsync(_store));

        Assert.False(await First.DropAsync(_store));
        Assert.Empty(await IdsAsync(Unique, ByCity.All(), other));
        Assert.Empty(await _store.ScanAsync(new Scan(Keys.AllContents)).ToListAsync());
        await First.PutAsync(other, "b", new("x", 1));
        Assert.Equal([new("city", true)], await First.GetIndexesAsync(_store));
        Assert.Equal(["b"], await IdsAsync(First, ByCity.All()));
    }

    [Fact]
    public async Task A_failed_build_leaves_a_note_until_it_succeeds()
    {
        await First.PutAsync(_store, "a", new("x", 1));
        await First.PutAsync(_store, "b", new("x", 1));

        await Assert.ThrowsAsync<KvIndexException>(() => Unique.BuildIndexesAsync(_store));
        var (name, note) = Assert.Single(await CollectionNotes.FirstAsync(_store, 10));
        await First.DeleteAsync(_store, "a");
        await Unique.BuildIndexesAsync(_store);

        Assert.Equal(("users", NoteKind.FailedBuild, "number"), (name, note.Kind, note.Index));
        Assert.Empty(await CollectionNotes.FirstAsync(_store, 10));
    }

    /// <summary>The test double has four shards. One of them goes back to a time before most of the collection's life.
    /// </summary>
    [Theory]
    [InlineData(0, true), InlineData(1, true), InlineData(2, true), InlineData(3, true)]
    [InlineData(0, false), InlineData(1, false), InlineData(2, false), InlineData(3, false)]
    public async Task Indexes_are_mended_after_a_shard_has_lost_its_writes(int shard, bool isLocal)
    {
        var old = new LevelStore(_store);
        await PutAllAsync(First, old, id => id);
        await GlobalIndexes.GiveAsync(old, "users");
        var before = await RowsAsync(shard);
        await Unique.BuildIndexesAsync(old);
        await PutAllAsync(Unique, old, id => id + 100);
        await Unique.DeleteAsync(old, "7");
        await (isLocal ? Task.CompletedTask : GlobalIndexes.GiveAsync(old, "users"));
        await ReplaceAsync(await RowsAsync(shard), before);

        await new CollectionMending(new(_store, Keys)).RunAsync(isRepeated: false, CancellationToken.None);
        await Unique.BuildIndexesAsync(_store);

        var values = await Unique.ListAsync(_store).ToListAsync();
        Assert.Equal(values.Select(one => one.Key), await IdsAsync(Unique, ByCity.All()));
        Assert.Equal(
            values.OrderBy(one => one.Value.Number).Select(one => one.Key), await IdsAsync(Unique, ByNumber.All()));
        foreach (var number in Enumerable.Range(0, 20).Concat(Enumerable.Range(100, 20)))
        {
            var refusal = await Record.ExceptionAsync(() => Unique.PutAsync(old, $"probe{number}", new("x", number)));
            Assert.Equal(
                values.Find(one => one.Value.Number == number)?.Key, (refusal as KvIndexException)?.ConflictingId);
        }

        Assert.Empty(await CollectionNotes.FirstAsync(_store, 10));
    }

    [Fact]
    public async Task A_duplicate_that_a_loss_has_caused_is_noted_until_one_of_the_values_goes()
    {
        await Unique.PutAsync(_store, "a", new("x", 1));
        await ReplaceAsync(await _store.ScanAsync(new Scan(KeyRange.Prefix(Keys.Entry([])))).ToListAsync(), []);
        await Unique.PutAsync(_store, "b", new("x", 1));

        await MendAsync();
        Assert.Equal(NoteKind.Duplicate, Assert.Single(await CollectionNotes.FirstAsync(_store, 10)).Note.Kind);
        await Unique.DeleteAsync(_store, "a");
        await MendAsync();

        Assert.Empty(await CollectionNotes.FirstAsync(_store, 10));
        await Assert.ThrowsAsync<KvIndexException>(() => Unique.PutAsync(_store, "c", new("x", 1)));

        Task MendAsync() => new CollectionMending(new(_store, Keys)).RunAsync(isRepeated: true, CancellationToken.None);
    }

    [Theory, InlineData("a", "b"), InlineData("b", "a")]
    public async Task A_field_stays_taken_when_one_of_its_duplicates_goes(string gone, string left)
    {
        await DuplicateAsync(1);

        await Unique.DeleteAsync(_store, $"{gone}0");

        var refusal = await Assert.ThrowsAsync<KvIndexException>(() => Unique.PutAsync(_store, "c", new("x", 0)));
        Assert.Equal($"{left}0", refusal.ConflictingId);
        await _store.TransactAsync(async transaction =>
        {
            await Unique.PutAsync(transaction, $"{left}0", new("x", 7));
            await Unique.PutAsync(transaction, "c", new("x", 0));
        });
        Assert.Equal(["c"], await IdsAsync(Unique, ByNumber.Is(0)));
    }

    [Fact]
    public async Task A_note_names_ten_pairs_of_duplicates_and_counts_all()
    {
        await DuplicateAsync(12);

        var text = Assert.Single(await CollectionNotes.FirstAsync(_store, 10)).Note.Text;

        Assert.Equal(10, Enumerable.Range(0, 12).Count(n => text.Contains($"'a{n}'") && text.Contains($"'b{n}'")));
        Assert.Contains("12", text);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Values_that_have_lost_their_definition_are_not_taken_for_an_empty_collection(bool isLocal)
    {
        await PutAllAsync(Unique, new LevelStore(_store), id => id);
        await (isLocal ? Task.CompletedTask : GlobalIndexes.GiveAsync(_store, "users"));
        await ReplaceAsync(await _store.ScanAsync(new Scan(CollectionKeys.AllDefinitions)).ToListAsync(), []);

        await Assert.ThrowsAsync<KvIndexException>(() => IdsAsync(Unique, ByCity.All()));
        await Unique.BuildIndexesAsync(_store);

        Assert.Equal(20, (await IdsAsync(Unique, ByCity.All())).Count);
        await Assert.ThrowsAsync<KvIndexException>(() => Unique.PutAsync(_store, "rival", new("x", 3)));
    }

    /// <summary>Three releases put and look up at once, while an operator migrates, builds and drops.</summary>
    [Theory, InlineData(1), InlineData(2)]
    public async Task Lookups_find_each_writers_last_put_while_the_indexes_change(int seed)
    {
        var store = new KvTestRegion { Reorders = true };
        var optional = new KvIndex<User, int>("age", user => user.Number % 7) { IsOptional = true };
        KvCollection<User>[] releases = [First, new("users", ByCity, optional), new("users", ByCity, optional)];
        await First.PutAsync(store, "first", new(null, 0));
        await GlobalIndexes.GiveAsync(store, "users");
        var operating = OperateAsync(new LevelStore(store).WithTimeout(TimeSpan.FromMinutes(1)));

        await Task.WhenAll(releases.Select(WriteAsync).Append(operating));

        async Task OperateAsync(IKvStore own)
        {
            await First.MigrateAsync(own);
            for (var round = 0; round < 3; round++)
            {
                await Second.BuildIndexesAsync(own);
                Assert.Contains("first", await IdsAsync(Second, ByAge.Is(0), own));
                await Second.DropIndexAsync(own, "age");
            }
        }

        async Task WriteAsync(KvCollection<User> release, int writer)
        {
            var (own, random) = (new LevelStore(store).WithTimeout(TimeSpan.FromMinutes(1)), new Random(seed + writer));
            var model = new SortedDictionary<string, User>(StringComparer.Ordinal);
            while (!operating.IsCompleted)
            {
                var id = $"{writer}-{random.Next(8)}";
                await release.PutAsync(own, id, model[id] = new($"{writer}", random.Next(100)));
                Assert.Equal(model.Keys, await IdsAsync(release, ByCity.Is($"{writer}"), own));
                List<string>? found = null;
                var failure = await Record.ExceptionAsync(async () => found = await IdsAsync(Second, ByAge.All(), own));
                Assert.True(failure is null or KvIndexException, $"{failure}");
                Assert.Empty(model.Keys.Except(found ?? [.. model.Keys]));
            }
        }
    }

    private static Task PutAllAsync(KvCollection<User> users, IKvStore store, Func<int, int> numberOf) =>
        Task.WhenAll(Enumerable.Range(0, 20).Select(id => users.PutAsync(store, $"{id}", new("x", numberOf(id)))));

    private async Task<List<string>> IdsAsync(KvCollection<User> users, KvQuery<User> query, IKvStore? store = null) =>
        await users.FindAsync(store ?? _store, query).Select(found => found.Key).ToListAsync();

    private ValueTask<List<StoredValue>> ValuesAsync() =>
        _store.ScanAsync(new Scan(Keys.Values)).Select(row => StoredValue.Decode(row.Value)!).ToListAsync();

    private ValueTask<List<string>> DefinitionsAsync() => _store.ScanAsync(new Scan(CollectionKeys.AllDefinitions))
        .Select(row => System.Text.Encoding.UTF8.GetString(row.Value.Span)).ToListAsync();

    private ValueTask<List<ScannedRow>> RowsAsync(int shard) => _store.ScanAsync(new Scan(ReservedKeys.Range))
        .Where(row => row.Key.RoutingKey.Value >> 30 == shard).ToListAsync();

    /// <summary>Gives the values a0 and b0 the same number, and so on, and lets the store find that.</summary>
    private async Task DuplicateAsync(int pairs)
    {
        await PutEachAsync("a");
        await ReplaceAsync(await _store.ScanAsync(new Scan(KeyRange.Prefix(Keys.Entry([])))).ToListAsync(), []);
        await PutEachAsync("b");
        await new CollectionMending(new(_store, Keys)).RunAsync(isRepeated: false, CancellationToken.None);

        Task PutEachAsync(string name) => Task.WhenAll(
            Enumerable.Range(0, pairs).Select(number => Unique.PutAsync(_store, $"{name}{number}", new("x", number))));
    }

    private async Task ReplaceAsync(List<ScannedRow> now, List<ScannedRow> before) => Assert.IsType<TransactionDone>(
        await _store.AskAsync(new Transaction(
            [],
            [.. now.Select(row => new Delete(row.Key)), .. before.Select(row => new Put(row.Key, row.Value))],
            [])));

    private sealed record User(string? City, int Number, string? Note = null);
}
