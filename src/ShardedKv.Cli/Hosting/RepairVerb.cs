using System.CommandLine;
using ShardedKv.Actors.Journals;
using ShardedKv.Cli.Terminal;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Cli.Hosting;

/// <summary><c>skv repair</c>: makes a node's journal fit for use again after a failed sync, withdraws damaged stores, and says what is damaged.</summary>
internal static class RepairVerb
{
    public static Command Create()
    {
        var directory = new Argument<string>("data-directory")
        {
            Description = "The node's data directory, or the directory of its Raft log. The node must be stopped.",
        };
        var check = new Option<bool>("--check", "--dry-run")
        {
            Description = "Report damage and what a repair would do, without changing anything. "
                + "Exit code 1 if a repair is needed.",
        };
        var command = new Command(
            "repair",
            "Check and repair a stopped node's Raft log and stores. This lets the node start again after a failed "
            + "disk sync; check the disk first. A damaged store is marked as unusable, and the replica fetches a new "
            + "copy from its group at the next start. The mark is removed if the store's files are intact again. "
            + "Damage to the Raft log is reported with exit code 7, but not repaired.")
        {
            directory, check,
        };
        command.SetAction((arguments, _) => RunAsync(arguments.GetValue(directory)!, arguments.GetValue(check)));
        return command;
    }

    private static async Task<int> RunAsync(string directory, bool isCheck)
    {
        // As DataDirectory.LogPath, which cannot be asked: a damaged directory may not open.
        var log = Path.Combine(directory, "journal");
        log = SegmentedLog.Exists(log) ? log : directory;
        var isNode = Directory.Exists(Path.Combine(directory, "stores"));
        if (!SegmentedLog.Exists(log) && !isNode)
        {
            await ErrorOutput.LineAsync(
                $"'{directory}' is not a node's data directory and does not contain a segmented log."
                + (Directory.Exists(Path.Combine(directory, "data", "stores")) ? " Its folder 'data' is one." : ""))
                .ConfigureAwait(false);
            return (int)ExitCode.DataDirectory;
        }

        var isSound = true;
        if (SegmentedLog.Exists(log))
        {
            var report = isCheck ? LogRepair.Check(log) : LogRepair.Run(log);
            isSound &= !report.WasMarked;
            await Output.LineAsync(isCheck ? Found(report) : Done(report)).ConfigureAwait(false);
        }

        if (UnsyncedJournal.IsMarked(directory))
        {
            isSound = false;
            await Output.LineAsync(isCheck
                ? "A sync of the journal failed: the node does not start before 'skv repair' has written the journal anew."
                : RepairUnsynced(directory)).ConfigureAwait(false);
        }

        var hasDamagedStore = false;
        foreach (var finding in !isNode ? [] : isCheck ? StoreRepair.Check(directory) : StoreRepair.Run(directory))
        {
            isSound &= finding is { Withdrawn: null, IsSoundAgain: false };
            hasDamagedStore |= finding.Withdrawn is not null;
            await Output.LineAsync($"{finding.Replica}: {Describe(finding, isCheck)}").ConfigureAwait(false);
        }

        if (hasDamagedStore)
        {
            await Output.LineAsync(
                "At its next start, the node replaces a withdrawn store with a copy from another replica of the group. "
                + "If the group has no other replica, put back intact copies of the damaged files and run "
                + "'skv repair' again, or restore a backup into a new cluster.").ConfigureAwait(false);
        }

        return (int)(isCheck && !isSound ? ExitCode.Failed : ExitCode.Ok);
    }

    private static string Describe(StoreFinding finding, bool isCheck) => finding switch
    {
        { Withdrawn: { } reason } when isCheck => $"its store is damaged; a repair withdraws it: {reason}",
        { Withdrawn: { } reason } => $"its store is withdrawn: {reason}",
        { IsSoundAgain: true } when isCheck =>
            $"its store is sound again, {finding.Rows} rows, but still withdrawn; a repair puts it back in use.",
        { IsSoundAgain: true } => $"its store is sound again, {finding.Rows} rows, and back in use.",
        _ => $"its store is sound, {finding.Rows} rows.",
    };

    /// <summary>A journal that is no segmented log and has a mark.</summary>
    private static string RepairUnsynced(string directory)
    {
        using var heldLock = DirectoryLock.Take(Path.GetFullPath(directory));

        // As DataDirectory.JournalPath.
        var journal = Path.Combine(directory, "journal.db");
        var isHere = File.Exists(journal);
        if (isHere)
        {
            SqliteJournalFile.Repair(journal);
        }

        UnsyncedJournal.Unmark(directory);
        return (isHere ? "The journal is whole, what may not have been synced was written anew." : "The journal is not in this directory: check it where it is.")
            + " The node may start again after the failed sync.";
    }

    private static string Done(LogRepairReport report) =>
        $"{report.Segments} segments are whole, the newest was written anew."
        + (report.CutBytes > 0 ? $" {report.CutBytes} bytes of a write that was never acknowledged were cut away." : "")
        + (report.WasMarked ? " The node may start again after the failed sync." : "");

    private static string Found(LogRepairReport report) =>
        $"{report.Segments} segments are whole."
        + (report.CutBytes > 0 ? $" {report.CutBytes} bytes at the end are of a write that was never acknowledged; the next start or a repair cuts them away." : "")
        + (report.WasMarked ? " A sync failed: the node does not start before 'skv repair' has written the newest segment anew." : "");
}
