using System.Collections.Concurrent;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Backups.Writing;

/// <summary>Decides how the shards of a backup are stored.</summary>
/// <typeparam name="TShard">What is known of a shard that has been written.</typeparam>
/// <typeparam name="TBackup">What is known of the finished backup.</typeparam>
internal interface IBackupLayout<TShard, TBackup>
{
    int ShardsAtOnce { get; }

    /// <summary>The cut has just been taken.</summary>
    Task BeginAsync(ConfigurationDocument configuration, bool isConsistent, CancellationToken cancellation);

    Task<TShard> CopyAsync(ShardDocument shard, string? cut, CancellationToken cancellation);

    /// <summary>Writes the manifest, with which the backup exists.</summary>
    Task<TBackup> FinishAsync(Dictionary<int, TShard> shards, CancellationToken cancellation);

    /// <summary>Deletes what it can of a backup that has failed. It blocks.</summary>
    void Discard();
}

/// <summary>Makes a backup in either layout: takes a cut, and keeps it alive until every shard is copied.</summary>
internal sealed class BackupWriter(ITakesCuts cluster, ShowProgress show, Func<string, Task> warn)
{
    /// <summary>A backup starts again when it loses its cut, but not for ever.</summary>
    private const int CutsMax = 10;

    private const int KeptAtOnce = 16;

    /// <summary>Nodes keep a cut for a minute after it was last asked for.</summary>
    private static readonly TimeSpan KeepInterval = TimeSpan.FromSeconds(10);

    /// <param name="heldFor">As <see cref="ConfigurationDocument.HeldFor"/>.</param>
    /// <exception cref="BackupException">The cluster may have a part of a restore.</exception>
    public static void RefuseIfHeld(string? heldFor)
    {
        if (heldFor is not null)
        {
            throw new BackupException(
                BackupFailure.Refused,
                "the cluster waits for a restore. Let that finish, or give up with `skv restore --abandon`.");
        }
    }

    /// <exception cref="BackupException">It cannot be made; what was written of it is no backup.</exception>
    public async Task<TBackup> RunAsync<TShard, TBackup>(
        IBackupLayout<TShard, TBackup> layout, CancellationToken cancellation)
    {
        try
        {
            return await WriteAsync(layout, cancellation).ConfigureAwait(false);
        }
        catch
        {
            await Blocking.RunAsync(layout.Discard).ConfigureAwait(false);
            throw;
        }
    }

    private async Task<TBackup> WriteAsync<TShard, TBackup>(
        IBackupLayout<TShard, TBackup> layout, CancellationToken cancellation)
    {
        for (var cuts = 1; ; cuts++)
        {
            try
            {
                var shards = await CopyAsync(layout, cancellation).ConfigureAwait(false);
                return await layout.FinishAsync(shards, cancellation).ConfigureAwait(false);
            }
            catch (CutLostException lost) when (cuts < CutsMax)
            {
                await warn($"The backup starts again, because its cut is lost: {lost.Message}").ConfigureAwait(false);
            }
            catch (CutLostException lost)
            {
                throw new BackupException(
                    BackupFailure.Unavailable,
                    $"the backup has lost its cut {CutsMax} times. The last cause: {lost.Message}");
            }
        }
    }

    /// <summary>The first failure ends the work on all shards.</summary>
    private async Task<Dictionary<int, TShard>> CopyAsync<TShard, TBackup>(
        IBackupLayout<TShard, TBackup> layout, CancellationToken cancellation)
    {
        var configuration = await cluster.ConfigurationAsync(cancellation).ConfigureAwait(false);
        RefuseIfHeld(configuration.HeldFor);
        var cut = await cluster.TakeCutAsync(cancellation).ConfigureAwait(false);
        var copied = new ConcurrentDictionary<int, TShard>();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var keeping = KeepAsync(cut ?? [], copied.ContainsKey, over.Token);
        try
        {
            await layout.BeginAsync(configuration, cut is not null, cancellation).ConfigureAwait(false);
            await show("backing up", configuration.Shards.Length, "shards", done => Parallel.ForEachAsync(
                configuration.Shards,
                new ParallelOptions { MaxDegreeOfParallelism = layout.ShardsAtOnce, CancellationToken = cancellation },
                async (shard, token) =>
                {
                    copied[shard.Shard] = await layout.CopyAsync(shard, cut?[shard.Shard], token).ConfigureAwait(false);
                    done(1);
                })).ConfigureAwait(false);
            return new(copied);
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Until it is cancelled, asks for one shard of each group that has yet to be copied.</summary>
    private async Task KeepAsync(Dictionary<int, string> cut, Func<int, bool> isCopied, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(KeepInterval);
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            await Parallel.ForEachAsync(
                cut.Where(shard => !isCopied(shard.Key)).DistinctBy(shard => shard.Value),
                new ParallelOptions { MaxDegreeOfParallelism = KeptAtOnce, CancellationToken = cancellation },
                (shard, token) => new(cluster.KeepCutAsync(shard.Key, shard.Value, token))).ConfigureAwait(false);
        }
    }
}
