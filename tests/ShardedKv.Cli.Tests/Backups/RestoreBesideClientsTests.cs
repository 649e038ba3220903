using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>A restore into shards that clients wrote to, before or meanwhile.</summary>
public sealed class RestoreBesideClientsTests : IDisposable
{
    private readonly BackupFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task With_overwrite_the_backups_keys_are_replaced_and_others_stay_and_each_run_begins_anew()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        source.Put("a", "A");
        source.Put("b", "B");
        await _folder.BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(1);
        target.Put("b", "mine");
        target.Put("c", "mine");

        var first = await _folder.RestoreAsync(target, "b", overwrite: true);
        target.Put("a", "changed");
        await _folder.RestoreAsync(target, "b", overwrite: true);

        Assert.Equal((1, 0, new ShardKeys(2, 0, 0)), (first.Skipped, first.Different.Length, first.Besides));
        Assert.Equal(("A@v1", "B@v2", "mine@v2"), (target.Text("a"), target.Text("b"), target.Text("c")));
        Assert.Contains("it replaces 1 keys", Assert.Single(_folder.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_written_while_it_runs_stays_and_its_shard_is_compared_key_by_key()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        source.Put("a", "A");
        source.Put("b", "B");
        await _folder.BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(1);
        target.Instead = request =>
        {
            if (request is Restore { Rows.Length: > 0 })
            {
                target.Instead = _ => null;
                target.Put("b", "meanwhile");
            }

            return null;
        };

        var result = await _folder.RestoreAsync(target, "b");

        Assert.Equal((1, 0, new ShardKeys(1, 1, 0)), (result.Skipped, result.Different.Length, result.Besides));
        Assert.Equal(("A@v1", $"meanwhile@v{RestorePlan.RevisionGap + 3}"), (target.Text("a"), target.Text("b")));
    }

    /// <summary>One shard gets the rows of several files, in the order of keys over all of them.</summary>
    [Theory, InlineData(1), InlineData(4), InlineData(9)]
    public async Task After_an_overwriting_restore_each_key_of_the_backup_is_found_among_those_of_others(int shards)
    {
        await using var source = await StoreInProcess.StartAsync(4);
        StoreRows.Fill(source, 300);
        await _folder.BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(shards);
        for (var n = 0; n < 100; n++)
        {
            target.Put($"key-{n}", "old");
            target.Put($"mine-{n}", "mine");
        }

        var result = await _folder.RestoreAsync(target, "b", overwrite: true);

        Assert.Equal((shards, 0, new ShardKeys(300, 0, 0)), (result.Skipped, result.Different.Length, result.Besides));
    }
}
