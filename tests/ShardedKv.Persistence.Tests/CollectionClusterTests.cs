using ShardedKv.Client;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>Collections on real nodes.</summary>
[Trait("Category", "Long")]
public sealed class CollectionClusterTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly KvIndex<Item, int> ByRound = new("round", item => item.Round);
    private static readonly KvIndex<Item, int> ByNumber = new("number", item => item.Number) { IsUnique = true };
    private static readonly KvCollection<Item> Items = new("items", ByRound);
    private static readonly KvCollection<Item> Unique = new("items", ByRound, ByNumber);

    /// <summary>Nodes answer such lookups from their own replicas, most of which are followers.</summary>
    [Fact]
    public async Task A_lookup_at_any_node_has_every_acknowledged_put_while_shards_move_and_a_node_is_cut_off()
    {
        await using var cluster = await KvTestCluster.StartAsync();
        var (writer, acknowledged) = (cluster[0].Store.WithTimeout(Patience), 0);
        await PutAllAsync(writer, round: 0);
        using var stop = new CancellationTokenSource();
        var readers = cluster.Nodes.SelectMany(node => Enumerable.Repeat(node, 3)).Select(ReadAsync).ToList();

        for (var round = 1; round <= 40; round++)
        {
            await PutAllAsync(writer, round);
            Volatile.Write(ref acknowledged, round);
            await (round % 8 == 0 && round < 30 ? cluster.MoveAsync(Key.FromText($"{round}")) : Task.CompletedTask);
            if (round == 30)
            {
                cluster.Partition([0, 1], [2]);
            }
        }

        cluster.Heal();
        await stop.CancelAsync();
        Assert.All(await Task.WhenAll(readers), lookups => Assert.InRange(lookups, 10, int.MaxValue));

        async Task<int> ReadAsync(KvTestNode node)
        {
            var lookups = 0;
            for (; !stop.IsCancellationRequested; lookups++)
            {
                // One page has each group at one instant, so no value can move out of its sight.
                var round = Volatile.Read(ref acknowledged);
                var page = await Items.FindPageAsync(node.Store.WithTimeout(Patience), ByRound.AtLeast(round), 99);
                Assert.Equal(20, page.Entries.Count);
                await Task.Delay(2);
            }

            return lookups;
        }
    }

    [Fact]
    public async Task At_a_node_with_all_replicas_queries_equal_LINQ_and_transactions_see_no_phantoms()
    {
        await using var cluster = await KvTestCluster.StartAsync();

        await new Lists(cluster[1].Store).Random_queries_equal_LINQ(CollectionListTests.Setting.Plain, 1_000, 60);
        await new Isolation(cluster[2].Store)
            .Of_twenty_transactions_that_add_a_value_if_fewer_than_three_match_three_do("count");
    }

    [Fact]
    public async Task Over_HTTP_lookups_pages_and_counts_equal_a_model()
    {
        using var folder = new TestFolder();
        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));

        await new HttpQueries(client).Lookups_pages_and_counts_equal_a_model(seed: 3, isInTransaction: false);
        await new Lists(client).Random_queries_equal_LINQ(CollectionListTests.Setting.Plain, 300, 20);
        await new Isolation(client).Only_a_change_of_what_was_read_repeats_the_transaction("both", "put x red 2", 2);
        await new Isolation(client).Only_a_change_of_what_was_read_repeats_the_transaction("find", "delete e", 1);
        await new HttpChanges(client).Conditional_and_bulk_changes_equal_a_model(isUnique: false);
    }

    [Fact]
    public async Task Over_HTTP_a_migrated_collection_is_whole_as_soon_as_older_shards_are_restored()
    {
        using var folder = new TestFolder();
        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        string[] ids = [.. Enumerable.Range(100, 100).Select(number => $"{number}{new string('x', 1_000)}")];
        await client.TransactAsync(
            attempt => Task.WhenAll(ids.Select((id, number) => Unique.PutAsync(attempt, id, new(0, number)))));
        await BackUpWithGlobalIndexesAsync(cluster, client, folder.Sub("global"));
        await SkvAsync(cluster, 0, "collection", "migrate", "items", "--yes");
        await SkvAsync(cluster, 0, "backup", "--out", folder.Sub("local"));
        Assert.Contains("\"format\": 1", await ManifestAsync("global"), StringComparison.Ordinal);
        Assert.Contains("\"format\": 2", await ManifestAsync("local"), StringComparison.Ordinal);
        await StoredFolder.PackIfAskedAsync("SKV_BACKUP_FIXTURE", folder.Sub("local"));

        foreach (var first in (int[])[0, 32])
        {
            var shards = string.Join(',', Enumerable.Range(first, 32));
            await SkvAsync(cluster, 0, "restore", "--from", folder.Sub("global"), "--overwrite", "--shards", shards);

            var found = Unique.FindAsync(client, ByRound.All().Descending()).Select(entry => entry.Key);
            Assert.Equal(ids.OrderDescending(StringComparer.Ordinal), await found.ToListAsync());
            Assert.Matches("items +local +round", await SkvAsync(cluster, 0, "collections"));
        }

        Task<string> ManifestAsync(string name) => File.ReadAllTextAsync(Path.Combine(folder.Sub(name), "backup.json"));
    }

    /// <remarks>The test above writes such a file if SKV_BACKUP_FIXTURE has its path.</remarks>
    [Theory, InlineData("266c5482"), InlineData("2f52d4b")]
    public async Task A_stored_backup_is_restored_with_its_indexes_into_other_shards(string commit)
    {
        using var folder = new TestFolder();
        var file = Path.Combine(AppContext.BaseDirectory, "Fixtures", "Backups", $"{commit}.tar.gz");
        await StoredFolder.UnpackAsync(file, Directory.CreateDirectory(folder.Sub("backup")).FullName);
        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1", "--shards", "5");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));

        await SkvAsync(cluster, 0, "restore", "--from", folder.Sub("backup"));

        await Unique.PutAsync(client, "after", new(0, 100));
        var numbers = Unique.FindAsync(client, ByNumber.All()).Select(entry => entry.Value.Number);
        Assert.Equal(Enumerable.Range(0, 101), await numbers.ToListAsync());
        await Assert.ThrowsAsync<KvIndexException>(() => Unique.PutAsync(client, "twin", new(0, 3)));
    }

    /// <remarks>It writes such a file instead if SKV_NULLS_FIXTURE has its path.</remarks>
    [Theory, InlineData("74aed2f3")]
    public async Task A_stored_backup_is_restored_with_the_nulls_of_its_indexes(string commit)
    {
        using var folder = new TestFolder();
        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1", "--shards", "5");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        var byPair = new KvIndex<Item, (int, int?)?>(
            "pair", item => item.Number == 0 ? null : (item.Round, item.Number == 1 ? null : item.Number));
        var items = new KvCollection<Item>("items", byPair);
        if (Environment.GetEnvironmentVariable("SKV_NULLS_FIXTURE") is not null)
        {
            await items.PutManyAsync(
                client, Enumerable.Range(0, 4).Select(n => new Item(7, n)), item => $"{item.Number}");
            await SkvAsync(cluster, 0, "backup", "--out", folder.Sub("backup"));
            await StoredFolder.PackIfAskedAsync("SKV_NULLS_FIXTURE", folder.Sub("backup"));
            return;
        }

        var file = Path.Combine(AppContext.BaseDirectory, "Fixtures", "Nulls", $"{commit}.tar.gz");
        await StoredFolder.UnpackAsync(file, Directory.CreateDirectory(folder.Sub("backup")).FullName);
        await SkvAsync(cluster, 0, "restore", "--from", folder.Sub("backup"));

        Assert.Equal(["2", "3", "1"], await items.FindAsync(client, byPair.All()).Select(one => one.Key).ToListAsync());
        Assert.Equal("0", (await items.FindAsync(client, byPair.IsNull()).SingleAsync()).Key);
    }

    [Fact]
    public async Task A_restored_collection_with_global_indexes_is_migrated_without_a_command()
    {
        using var folder = new TestFolder();
        await using (var source = await RunningCluster.StartAsync(folder.Sub("a"), FreePorts.Blocks(1), "--nodes", "1"))
        {
            using var writer = new KvClient(new KvClientOptions(source.Addresses));
            await Task.WhenAll(Ids().Select(id => Unique.PutAsync(writer, $"{id}", new(0, id))));
            await BackUpWithGlobalIndexesAsync(source, writer, folder.Sub("backup"));
        }

        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("b"), FreePorts.Blocks(1), "--nodes", "1", "--shards", "5");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        await SkvAsync(cluster, 0, "restore", "--from", folder.Sub("backup"));
        Assert.Equal(Ids(), await NumbersAsync());

        await GlobalIndexes.UntilMigratedAsync(client, "items");

        Assert.Equal(Ids(), await NumbersAsync());
        Assert.Equal(20, await Unique.CountAsync(client, ByRound.Is(0)));
        await Assert.ThrowsAsync<KvIndexException>(() => Unique.PutAsync(client, "twin", new(0, 3)));

        ValueTask<List<int>> NumbersAsync() =>
            Unique.FindAsync(client, ByNumber.All()).Select(entry => entry.Value.Number).ToListAsync();
    }

    [Fact]
    public async Task An_operator_sees_a_failed_build_restores_shards_and_drops_with_skv()
    {
        using var folder = new TestFolder();
        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        await PutAllAsync(client, round: 0);
        await Items.PutAsync(client, "twin", new(0, 3));
        await Assert.ThrowsAsync<KvIndexException>(() => Unique.BuildIndexesAsync(client));

        await UntilHealthAsync("an index of these collections cannot be built, or cannot read a value: items");
        Assert.Matches(
            "items +local +number +unique integer +building, [0-9]+ values? left .*'twin'",
                await SkvAsync(cluster, 0, "collections"));
        await SkvAsync(cluster, 0, "collection", "drop-index", "items", "number", "--yes");
        await SkvAsync(cluster, 1, "collection", "drop-index", "items", "number", "--yes");
        await Items.DeleteAsync(client, "twin");
        await Unique.BuildIndexesAsync(client);

        // Half of the shards go back to a time at which other values had the numbers.
        await SkvAsync(cluster, 0, "backup", "--out", folder.Sub("backup"));
        await client.TransactAsync(attempt => Task.WhenAll(Ids().Select(id => Unique.DeleteAsync(attempt, $"{id}"))));
        await Task.WhenAll(Ids().Select(id => Unique.PutAsync(client, $"new-{id}", new(1, id))));
        var shards = string.Join(',', Enumerable.Range(0, 32));
        await SkvAsync(cluster, 0, "restore", "--from", folder.Sub("backup"), "--overwrite", "--shards", shards);
        await UntilHealthAsync("two values share a unique field in these collections: items");
        Assert.Equal(await Unique.CountAsync(client), await Unique.FindAsync(client, ByNumber.All()).CountAsync());

        Assert.Matches("its [0-9]+ values", await SkvAsync(cluster, 0, "collection", "drop", "items", "--dry-run"));
        await SkvAsync(cluster, 0, "collection", "drop", "items", "--yes");
        await SkvAsync(cluster, 1, "collection", "migrate", "items", "--yes");
        await SkvAsync(cluster, 0, "restore", "--from", folder.Sub("backup"), "--overwrite");
        await Unique.PutAsync(client, "after", new(0, 99));
        Assert.Equal(21, await Unique.CountAsync(client, ByRound.Is(0)));
        await Assert.ThrowsAsync<KvIndexException>(() => Unique.PutAsync(client, "twin", new(0, 3)));

        Task UntilHealthAsync(string text) => DoubleSpec.UntilAsync(
            async () => (await SkvAsync(cluster, null, "health")).Contains(text, StringComparison.Ordinal));
    }

    private static async Task BackUpWithGlobalIndexesAsync(RunningCluster cluster, KvClient client, string folder)
    {
        // The lock keeps the node from migrating the collection before the backup has it.
        await using var held = await client.LockAsync(CollectionMending.Wanted);
        await GlobalIndexes.GiveAsync(client, "items");
        await SkvAsync(cluster, 0, "backup", "--out", folder);
    }

    private static async Task<string> SkvAsync(RunningCluster cluster, int? expected, params string[] arguments)
    {
        var (code, output, errors) = await SkvProcess.RunAsync([.. arguments, "-a", cluster.Addresses[0].Authority]);
        Assert.True(code == (expected ?? code), $"{code}: {output}{errors}");
        return output + errors;
    }

    private static IEnumerable<int> Ids() => Enumerable.Range(0, 20);

    private static Task PutAllAsync(IKvStore store, int round) =>
        Task.WhenAll(Ids().Select(id => Items.PutAsync(store, $"{id}", new(round, id))));

    private sealed class HttpQueries(KvClient client) : CollectionQueryTests(client);

    private sealed class Lists(IKvStore store) : CollectionListTests(store);

    private sealed class Isolation(IKvStore store) : CollectionIsolationTests(store);

    private sealed class HttpChanges(KvClient client) : CollectionChangeTests(client);

    private sealed record Item(int Round, int Number);
}
