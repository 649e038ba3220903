using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>One real node and its stores' engines. No other replica could hide a loss.</summary>
public sealed class StoreEngineTests : IDisposable
{
    private const int ValueBytes = 1_024;

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = NodeHttp.Client(TimeSpan.FromSeconds(15));

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Without_the_native_library_a_node_uses_SQLite_and_refuses_to_start_once_it_has_RocksDB_stores()
    {
        var without = ProgramWithoutRocksDb();
        await using var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), 1, "sharded-kv { shards = 4, groups = 1 }", prepare: node => node.Program = without);
        var node = nodes[0];
        await FillAsync(node, mebibytes: 2);
        Assert.Contains("keeps its stores in SQLite", node.Output, StringComparison.Ordinal);
        Assert.Equal(0, await RocksDbStoresAsync(node));
        Assert.Equal(0, await node.StopAsync());

        node.Program = SkvProcess.Program;
        node.Start();
        await nodes.HaveLeadersAsync();
        await Eventually.HoldsAsync("both stores are converted", async () => await RocksDbStoresAsync(node) == 2, () => node.Output);
        await nodes.Status.WaitForAsync(node.Address, "the sizes are exact", status => status.Shards.Sum(shard => shard.Keys) == 2_048);
        Assert.Equal(0, await node.StopAsync());

        node.Program = without;
        node.Start();
        Assert.NotEqual(0, await node.EndedAsync());
        Assert.Matches("RocksDB.*library", node.Output);

        node.Program = SkvProcess.Program;
        node.Start();
        await nodes.HaveLeadersAsync();
        using var client = new KvClient(new KvClientOptions([node.Address]));
        Assert.Equal(2_048, await client.ScanAsync(new Scan(KeyRange.Prefix("filler/"))).CountAsync());
    }

    /// <summary>A flush syncs its table file, and then the list of the database's files.</summary>
    [Trait("Scenario", "20")]
    [SkippableFact]
    public async Task After_a_failed_sync_of_a_RocksDB_store_the_replica_comes_back_with_all_that_was_acknowledged()
    {
        await using var nodes = await TestNodes.StartAsync(_folder.Path, 1, """
            sharded-kv {
              shards = 4, groups = 1, store.memtable-age = 50ms
              replica.compaction { entries-min = 10, tail-entries-max = 5 }
            }
            """);
        var node = nodes[0];
        var store = Path.Combine(Directory.GetDirectories(Path.Combine(node.DataDirectory, "stores"), "g1-*").Single(), "store.db");
        using var writers = new Writers(nodes.Addresses, 1_000_000, 4);
        await writers.RunAsync(100);
        foreach (var (round, pattern) in ((string[])["flushing-00", "MANIFEST-*"]).Index())
        {
            var file = Directory.GetFiles(store, pattern).FirstOrDefault() ?? Path.Combine(store, pattern);
            await using (await JournalFault.BeginAsync(node.ProcessId, file, JournalFault.Syncs, when: "1"))
            {
                await Eventually.HoldsAsync("the replica restarts", async () =>
                {
                    await writers.RunAsync(writers.Acknowledged + 10);
                    return node.Output.Split("will restart from its disk").Length > round + 1;
                }, () => node.Output);
            }

            await writers.RunAsync(writers.Acknowledged + 10);
        }

        Assert.Contains("Input/output error", node.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("withdrawn", node.Output, StringComparison.Ordinal);
        await node.KillAsync();
        node.Start();
        await nodes.HaveLeadersAsync();
        for (var key = 0; key < writers.Acknowledged; key++)
        {
            Assert.Equal(Writers.Value(key), await _http.GetStringAsync(Writers.Address(node.Address, key)));
        }
    }

    /// <summary>The first file of a flush has the restored rows of one shard. It is written, synced and linked into the
    /// database, then the list of the database's files is synced, and then its first name is deleted.</summary>
    [SkippableFact]
    public async Task A_restore_ends_whole_although_its_node_is_killed_at_every_step_of_an_installation()
    {
        const string Settings = "sharded-kv { shards = 2, groups = 1, store.memtable-bytes-max = 1MiB }";
        var backup = _folder.Sub("backup");
        await using (var source = await TestNodes.StartAsync(_folder.Sub("source"), 1, Settings))
        {
            await FillAsync(source[0], mebibytes: 8);
            Assert.Equal(0, (await SkvProcess.RunAsync("backup", "--out", backup, "-a", $"{source[0].Address}")).Code);
        }

        (string File, string Calls)[] steps =
        [
            ("flushing-00", JournalFault.Writes), ("flushing-00", JournalFault.Syncs), ("flushing-01", "openat"),
            ("flushing-00", "link,linkat"), ("MANIFEST-*", JournalFault.Writes), ("MANIFEST-*", JournalFault.Syncs),
            ("flushing-01", "unlink,unlinkat"),
        ];
        foreach (var (step, (pattern, calls)) in steps.Index())
        {
            await using var nodes = await TestNodes.StartAsync(_folder.Sub($"target{step}"), 1, Settings);
            var node = nodes[0];
            var replica = Directory.GetDirectories(Path.Combine(node.DataDirectory, "stores"), "g1-*").Single();
            var store = Path.Combine(replica, "store.db");
            var file = Directory.GetFiles(store, pattern).FirstOrDefault() ?? Path.Combine(store, pattern);

            // A writer first deletes any file of its name, so the second deletion is the one after the ingestion.
            var when = calls.StartsWith("unlink", StringComparison.Ordinal) ? "2" : "1";
            Task<(int Code, string Output, string Error)> restore;
            await using (await JournalFault.BeginAsync(node.ProcessId, file, calls, when, outcome: "signal=KILL"))
            {
                restore = SkvProcess.RunAsync("restore", "--from", backup, "-a", $"{node.Address}");
                await node.EndedAsync();
            }

            node.Start();
            var restored = await restore;

            Assert.True(restored.Code == 0, $"{calls} of {pattern}: {restored.Error}");
            Assert.Contains("verified: 2 of 2 shards", restored.Output, StringComparison.Ordinal);
            Assert.Equal(0, await node.StopAsync());
            Assert.DoesNotContain("withdrawn", node.Output, StringComparison.Ordinal);
            Assert.Empty(Directory.GetFiles(store, "flushing-*"));
        }
    }

    internal static async Task FillAsync(TestNode node, int mebibytes)
    {
        using var client = new KvClient(new KvClientOptions([node.Address]));
        foreach (var rows in Enumerable.Range(0, (mebibytes << 20) / ValueBytes).Chunk(512))
        {
            var answer = await client.AskAsync(
                new PutMany([.. rows.Select(row => new Put(Key.FromText($"filler/{row}"), new byte[ValueBytes]))]));
            Assert.All(Assert.IsType<ManyAnswered>(answer.Reply).Replies, reply => Assert.IsType<Done>(reply));
        }
    }

    private async Task<int> RocksDbStoresAsync(TestNode node) =>
        (await _http.GetStringAsync(new Uri(node.Address, "/metrics"))).Split('\n')
        .Count(line => line.StartsWith("shardedkv_store_rocksdb", StringComparison.Ordinal) && line.EndsWith(" 1", StringComparison.Ordinal));

    private string ProgramWithoutRocksDb()
    {
        var (from, to) = (Path.GetDirectoryName(SkvProcess.Program)!, _folder.Sub("program"));
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            if (Path.GetFileName(file).Contains("rocksdb", StringComparison.OrdinalIgnoreCase))
            {
                File.WriteAllText(copy, "This is a library for another platform.");
            }
            else
            {
                File.Copy(file, copy);
            }
        }

        return Path.Combine(to, Path.GetFileName(SkvProcess.Program));
    }
}
