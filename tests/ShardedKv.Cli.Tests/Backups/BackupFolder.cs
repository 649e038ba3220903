using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Single;
using ShardedKv.Backups.Writing;
using ShardedKv.Cli.Backups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>Backups by name, in a folder of their own.</summary>
internal sealed class BackupFolder : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly string _path = Directory.CreateTempSubdirectory("skv-backup-").FullName;

    /// <summary>How old a backup is when it is restored.</summary>
    public TimeSpan Age { get; set; }

    /// <summary>Sends the requests of a restore; null for the usual handler.</summary>
    public HttpMessageHandler? Handler { get; set; }

    /// <summary>What the restores have warned of.</summary>
    public List<string> Warnings { get; } = [];

    public string Sub(string name) => Path.Combine(_path, name);

    public async Task<BackupManifest> BackUpAsync(StoreInProcess store, string name)
    {
        using var cluster = new ClusterClient(new([store.Address]), Patience);
        return await BackUpAsync(cluster, name);
    }

    public Task<BackupManifest> BackUpAsync(ClusterClient cluster, string name) =>
        new BackupWriter(cluster, Unseen, cluster.Warn)
            .RunAsync(new SingleLayout(cluster, BackupDirectory.Create(Sub(name))), default);

    public Task<VerifiedBackup> VerifyAsync(string name, string? prefix = null) => VerifiedBackup.OfAsync(
        BackupDirectory.Open(Sub(name)).Read(),
        new RestoreOptions { Prefix = prefix is null ? (Key?)null : Key.FromText(prefix) }, null, Unseen, default);

    public async Task<RestoreResult> RestoreAsync(
        StoreInProcess store, string name, bool overwrite = false, string? prefix = null)
    {
        var backup = await VerifyAsync(name, prefix);
        using var cluster = new ClusterClient(new([store.Address]) { Handler = Handler }, Patience);
        var run = new RestoreRun(cluster, Unseen)
        {
            Time = new StoppedClock(backup.Stored.Taken + Age),
            Warn = warning =>
            {
                Warnings.Add(warning);
                return Task.CompletedTask;
            },
        };
        return await run.RunAsync(backup, overwrite, default);
    }

    public void Dispose() => Directory.Delete(_path, true);

    public static Task Unseen(string what, long total, string unit, Func<Action<long>, Task> work) => work(_ => { });

    private sealed class StoppedClock(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }
}

internal static class StoreRows
{
    /// <returns>The keys, key-0 and so on.</returns>
    public static List<string> Fill(StoreInProcess store, int count)
    {
        var keys = Enumerable.Range(0, count).Select(n => $"key-{n}").ToList();
        foreach (var key in keys)
        {
            store.Put(key, $"value of {key}");
        }

        return keys;
    }
}
