using ShardedKv.Core.Keys;

namespace ShardedKv.Backups;

/// <summary>A backup that has been read to its end and found intact, or the part of one that is to be restored.
/// </summary>
internal sealed record VerifiedBackup(StoredBackup Stored, BackupSurvey Survey)
{
    private const int ShardsAtOnce = 4;

    /// <param name="prefix">Null for all keys.</param>
    /// <exception cref="BackupException">The backup is damaged, or cannot be read.</exception>
    public static async Task<VerifiedBackup> OfAsync(
        StoredBackup backup, Key? prefix, ShowProgress show, CancellationToken cancellation)
    {
        var survey = new BackupSurvey(backup.Configuration, prefix);
        await show("verifying the backup", backup.Shards.Values.Sum(shard => shard.Rows), "rows", done =>
            Parallel.ForEachAsync(
                backup.Shards.Keys,
                new ParallelOptions { MaxDegreeOfParallelism = ShardsAtOnce, CancellationToken = cancellation },
                async (shard, token) =>
                {
                    await foreach (var block in backup.ReadAsync(shard, token).ConfigureAwait(false))
                    {
                        survey.Saw(shard, block);
                        done(block.Length);
                    }
                })).ConfigureAwait(false);
        return new VerifiedBackup(survey.Prefix?.Of(backup) ?? backup, survey);
    }
}
