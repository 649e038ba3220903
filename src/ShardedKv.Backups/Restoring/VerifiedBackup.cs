using System.Collections.Concurrent;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;

namespace ShardedKv.Backups.Restoring;

/// <summary>The part of a backup that is to be restored, which has been read to its end and found intact.</summary>
internal sealed record VerifiedBackup(StoredBackup Stored, BackupSurvey Survey)
{
    private const int ShardsAtOnce = 4;

    /// <summary>What has been left out because it is damaged, in words; null if nothing has.</summary>
    public string? Lost { get; init; }

    /// <summary>False if only the backup's shards that are needed have been read.</summary>
    public bool IsAllRead { get; init; } = true;

    /// <param name="needed">The shards of the backup whose rows are to be restored; null for all.</param>
    /// <exception cref="BackupException">That part of the backup is damaged, or cannot be read.</exception>
    public static async Task<VerifiedBackup> OfAsync(
        StoredBackup backup, RestoreOptions options, IReadOnlySet<int>? needed, ShowProgress show,
        CancellationToken cancellation)
    {
        // The parts of a prefix's large values, and the state of a journal, are known only from all shards.
        var unread = backup.Shards.Keys.Where(shard => options.Prefix is null && needed?.Contains(shard) == false)
            .ToHashSet();
        var damage = new ConcurrentDictionary<int, BackupDamageException>();
        while (true)
        {
            var (sound, known) = (backup.Without(unread.Union(damage.Keys).ToHashSet()), damage.Count);
            var survey = await SurveyAsync(sound, options.Prefix, damage, show, cancellation).ConfigureAwait(false);
            if (unread.Count > 0 && survey.Journals.AreThere)
            {
                unread.Clear();
                continue;
            }

            var damaged = damage.Keys.Where(shard => needed?.Contains(shard) != false).Order().ToList();
            var loss = await Blocking.RunAsync(() => Loss.Of(backup, damaged, options.Prefix, cancellation))
                .ConfigureAwait(false);
            if (damage.Count > known && (loss.Shards is [] || options.SkipDamaged))
            {
                // The survey has seen a part of the damaged shards.
                continue;
            }

            // Large values lose their parts with the damaged shards, wherever their keys are.
            var broken = damage.Count == known && damaged is not [] ? survey.Incomplete : [];
            var lost = loss.Describe(broken);
            if (lost is not null && !options.SkipDamaged)
            {
                throw damage[loss.Shards is [var first, ..] ? first : damaged[0]].With(
                    $"{lost}. Restore the rest with {backup.Names.SkipDamaged}, or choose another backup");
            }

            // An interrupted restore continues by counting rows, so other rows need another id.
            var id = lost is null ? sound.Id : RequestId.FromText($"{sound.Id:n} {string.Join(' ', damaged)}").Value;
            sound = options.Paused ? survey.Jobs.Pause(sound with { Id = id }) : sound with { Id = id };
            return new(survey.Prefix?.Of(sound) ?? sound, survey) { Lost = lost, IsAllRead = unread.Count == 0 };
        }
    }

    private static async Task<BackupSurvey> SurveyAsync(
        StoredBackup backup, Key? prefix, ConcurrentDictionary<int, BackupDamageException> damage, ShowProgress show,
        CancellationToken cancellation)
    {
        var survey = new BackupSurvey(backup.Configuration, prefix);
        await show("verifying the backup", backup.Shards.Values.Sum(shard => shard.Rows), "rows", done =>
            Parallel.ForEachAsync(
                backup.Shards.Keys,
                new ParallelOptions { MaxDegreeOfParallelism = ShardsAtOnce, CancellationToken = cancellation },
                async (shard, token) =>
                {
                    try
                    {
                        await foreach (var block in backup.ReadAsync(shard, token).ConfigureAwait(false))
                        {
                            survey.Saw(shard, block);
                            done(block.Length);
                        }
                    }
                    catch (BackupDamageException damaged)
                    {
                        damage[shard] = damaged;
                    }
                })).ConfigureAwait(false);
        return survey;
    }
}
