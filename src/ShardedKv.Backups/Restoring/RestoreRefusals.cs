using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>The reasons for which a cluster does not take a backup. They are found before anything is written, and
/// thrown as <see cref="BackupException"/>.</summary>
internal static class RestoreRefusals
{
    private const string AtStart =
        $"Start the application with empty data directories, and with {StartChoice.Setting} naming the backup.";

    /// <param name="isWhole">Whether all keys are restored.</param>
    public static void CheckCluster(VerifiedBackup backup, ConfigurationDocument target, bool isWhole)
    {
        if (target.HeldFor is { } held && (!isWhole || (held.Length > 0 && held != backup.Stored.HoldName)))
        {
            throw Refused(
                $"the cluster waits for the restore of {(held.Length > 0 ? held : "a backup")}",
                "If that was interrupted, run it again with the same options, or give up with `skv restore --abandon`.");
        }

        if (backup.Survey.Journals.HasLives && target.FeatureLevel < FeatureLevels.Entities)
        {
            throw Refused(
                $"the backup's journals need feature level {FeatureLevels.Entities}, and the cluster is at level "
                + $"{target.FeatureLevel}",
                $"First {FeatureLevels.Remedy}.");
        }

        if (backup.Survey.KeyBytes > target.Limits.KeyBytesMax
            || backup.Survey.ValueBytes > target.Limits.ValueBytesMax)
        {
            throw new BackupException(
                BackupFailure.Refused,
                $"the backup has keys of up to {backup.Survey.KeyBytes} "
                + $"and values of up to {backup.Survey.ValueBytes} bytes; "
                + $"the cluster allows only {target.Limits.KeyBytesMax} and {target.Limits.ValueBytesMax} bytes.");
        }
    }

    /// <summary>Checks that the cluster will be an exact copy, provided that it is held.</summary>
    public static void CheckContents(VerifiedBackup backup, ClusterContents contents, bool overwrite, int level)
    {
        if (contents.ShardWithData is { } shard && !overwrite)
        {
            throw NotEmpty(backup, shard);
        }

        // From that level on, the actors are fenced and restarted.
        if (contents is { UsedJournal: null, RecoveredJournal: { } recovered } && level < FeatureLevels.Entities)
        {
            throw Refused(
                $"a persistent actor has already recovered from the journal '{recovered}', and would not learn of its "
                + "restored events",
                AtStart);
        }

        if (contents.OtherLayout is { } journal)
        {
            throw Refused(
                $"the journal '{journal}' has another number of partitions in the cluster than in the backup",
                "Give the application the setting 'partitions' of the backup's, and empty data directories.");
        }

        // Dropping the collection would be in vain while the journal is a reason to refuse too.
        if (contents is { UsedJournal: null, UsedCollection: { } collection })
        {
            throw SharedCollection(collection);
        }
    }

    /// <summary>Checks that a cluster in use can take an application's backup without being held.</summary>
    public static void CheckWithoutHold(VerifiedBackup backup, ClusterContents contents, int level)
    {
        if (contents.UsedJournal is { } journal && backup.Survey.Jobs.AreThere)
        {
            throw Refused(
                $"the cluster's journal '{journal}' is in use, and the backup's projections and reminders would be "
                + "mixed with newer ones",
                AtStart);
        }

        if (contents.UsedJournal is null && (backup.Survey.Jobs.AreThere || contents.Definitions.Count > 0))
        {
            throw Refused(
                $"the cluster is in use at feature level {level}, and an application waits for a restore only from "
                + $"level {FeatureLevels.HeldRestores} on",
                $"{AtStart} Or {FeatureLevels.Remedy}.");
        }
    }

    public static BackupException NotEmpty(VerifiedBackup backup, int shard) => Refused(
        $"the cluster is not empty: shard {shard} has been written to",
        backup.Survey.Journals.AreThere
            ? $"{AtStart} If the cluster has no events, {backup.Stored.Names.Overwrite} keeps its other keys."
            : $"Restore into a new cluster, or use {backup.Stored.Names.Overwrite} to replace the keys that are in the "
                + "backup.");

    public static BackupException Abandoned() => Refused(
        "an abandoned restore has left a part of this backup in the cluster, and the application may have acted on it",
        AtStart);

    public static BackupException OtherEvents(string journal) => Refused(
        $"the cluster's Akka.Persistence journal '{journal}' has other events or partitions than the backup's, and a "
        + "restore would mix the two",
        AtStart);

    public static BackupException SharedCollection(string name) => Refused(
        $"the cluster and the backup both have the collection '{name}', and a mix of the two would have wrong indexes",
        $"Restore into a new cluster, as with {StartChoice.Setting}, run 'skv collection drop' first, or restore only "
        + "the collection with 'skv collection restore'.");

    private static BackupException Refused(string reason, string remedy) =>
        new(BackupFailure.Refused, $"{reason}. Nothing was changed. {remedy}");
}
