using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Single;
using ShardedKv.Cli.Backups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>One of the three shards of a single backup is damaged.</summary>
public sealed class DamagedBackupTests : IAsyncLifetime
{
    private readonly BackupFolder _folder = new();
    private StoreInProcess _target = null!;
    private BackupManifest _manifest = null!;

    public async Task InitializeAsync()
    {
        await using var source = await StoreInProcess.StartAsync(3);
        StoreRows.Fill(source, 60);
        _manifest = await _folder.BackUpAsync(source, "b");
        var file = Path.Combine(_folder.Sub("b"), _manifest.Shards[1].File);
        var bytes = await File.ReadAllBytesAsync(file);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        _target = await StoreInProcess.StartAsync(3);
    }

    public async Task DisposeAsync()
    {
        await _target.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_restore_writes_nothing_names_the_loss_and_offers_the_rest()
    {
        var failure = await Assert.ThrowsAsync<BackupDamageException>(() => RestoreAsync(new()));

        Assert.Matches($"shard 1;.* {_manifest.Shards[1].Rows} keys.*--skip-damaged", failure.Message);
        Assert.Equal(0, _target.Parts);
    }

    [Fact]
    public async Task The_rest_is_restored_without_any_row_of_the_damaged_shard()
    {
        var (backup, result) = await RestoreAsync(new() { SkipDamaged = true });

        Assert.Equal((60 - _manifest.Shards[1].Rows, 0), (result.Keys, result.Different.Length));
        Assert.Equal(result.Keys, backup.Survey.Keys);
        Assert.NotNull(backup.Lost);
    }

    [Fact]
    public async Task Another_shard_is_restored_without_reading_the_damaged_one()
    {
        var (backup, result) = await RestoreAsync(new() { Shards = [new ShardId(2)] });

        Assert.Equal((_manifest.Shards[2].Rows, null), (result.Keys, backup.Lost));
        await Assert.ThrowsAsync<BackupDamageException>(() => RestoreAsync(new() { Shards = [new ShardId(1)] }));
    }

    private async Task<(VerifiedBackup Backup, RestoreResult Result)> RestoreAsync(RestoreOptions options)
    {
        using var source = BackupSource.Open(_folder.Sub("b"), null, null, OptionNames.CommandLine);
        using var cluster = new ClusterClient(new([_target.Address]), TimeSpan.FromSeconds(20));
        var job = new RestoreJob(source, options, BackupFolder.Unseen, cluster.Warn);
        var backup = await job.VerifyAsync(cluster, default);
        return (backup, await job.LoadAsync(backup, cluster, default));
    }
}
