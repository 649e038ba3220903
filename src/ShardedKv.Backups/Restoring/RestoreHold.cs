using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>Brings a running application into the state of one that was founded with <c>restore-on-start</c>: it serves
/// nothing, its jobs have stopped, and nothing is left of what they have stored.</summary>
internal sealed class RestoreHold(IBackupCluster cluster, int level, ShowProgress show, TimeProvider time)
{
    /// <summary>The hold has this long to reach every node and client. One that writes later is found out when the
    /// cluster is compared with the backup.</summary>
    private static readonly TimeSpan NewsTime = TimeSpan.FromSeconds(1);

    /// <summary>When it returns, the cluster stays held until the restore is complete or abandoned.</summary>
    /// <exception cref="BackupException">The cluster does not take the backup, and serves again.</exception>
    public async Task BeginAsync(
        VerifiedBackup backup, ImmutableArray<RestorePlan> plans, bool overwrite, CancellationToken cancellation)
    {
        var shards = new TargetShards(cluster, show);
        try
        {
            await cluster.HoldAsync("", isOn: true, cancellation).ConfigureAwait(false);
            var headers = await shards.HeadersAsync(plans, cancellation).ConfigureAwait(false);
            if (Array.Exists(headers, header => header.Revision.Value != 0))
            {
                // A job that cannot renew its lock stops, and forgets what it has read.
                await show(
                    "waiting for the application to pause", 0, "",
                    _ => Task.Delay(NewsTime + PersistenceKeys.JobLockLifetime, time, cancellation))
                    .ConfigureAwait(false);
                headers = await shards.HeadersAsync(plans, cancellation).ConfigureAwait(false);
            }

            var contents = await shards
                .ContentsAsync(backup, RestoreRun.WrittenOf(headers, except: null), overwrite, cancellation)
                .ConfigureAwait(false);
            RestoreRefusals.CheckContents(backup, contents, overwrite, level);
            if (contents.UsedJournal is { } journal)
            {
                throw RestoreRefusals.OtherEvents(journal);
            }

            foreach (var plan in plans.Where(plan => contents.Definitions.ContainsKey(plan.Target.Shard)))
            {
                await RemoveAsync(plan.Following(headers), contents.Definitions[plan.Target.Shard], cancellation)
                    .ConfigureAwait(false);
            }

            await cluster.HoldAsync(backup.Stored.HoldName, isOn: true, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is BackupException or OperationCanceledException)
        {
            await cluster.HoldAsync("", isOn: false, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Only the parts of a restore pass the hold, so the keys are restored as ones that expire at once.
    /// </summary>
    private async Task RemoveAsync(RestorePlan plan, List<Key> keys, CancellationToken cancellation)
    {
        const int keysAtOnce = (Restore.BytesMax - RestoreCodec.HeadBytesMax) / (2 * Key.BytesMax);
        var (id, done, atOnce) = (new RestoreId(Guid.NewGuid()), 0, TimeSpan.FromMilliseconds(1));
        foreach (var some in keys.Chunk(keysAtOnce))
        {
            var part = new Restore(
                id, new ShardId(plan.Target.Shard), plan.Target.Range, plan.Restart, done, Overwrite: true,
                [.. some.Select(key => new BackupRow(key, new(1), default) { ExpiresIn = atOnce })]);
            await cluster.RestoreAsync(part with { Follows = plan.Follows }, cancellation).ConfigureAwait(false);
            done += some.Length;
        }
    }
}
