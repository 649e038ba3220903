using ShardedKv.Cli.Backups;
using ShardedKv.Storage.Backups;

namespace ShardedKv.Cli.Verbs;

/// <summary>What backup and restore have in common: how long they wait for a cluster, and an exit code for every end.</summary>
internal static class TransferVerb
{
    /// <summary>An election takes a second or two; a node that starts again, some more.</summary>
    public const string PatienceDefault = "60s";

    public static async Task<int> RunAsync(Func<Task<ExitCode>> work)
    {
        try
        {
            return (int)await work().ConfigureAwait(false);
        }
        catch (TransferException failure)
        {
            await ErrorOutput.LineAsync(failure.Message).ConfigureAwait(false);
            return (int)failure.Code;
        }
        catch (Exception failure) when (failure is DamagedBackupException or BackupDamageException)
        {
            await ErrorOutput.LineAsync($"{failure.Message}. Nothing was written.").ConfigureAwait(false);
            return (int)ExitCode.Damaged;
        }
        catch (BackupKeyException failure)
        {
            await ErrorOutput.LineAsync($"{failure.Message}. See --encryption-key-file.").ConfigureAwait(false);
            return (int)ExitCode.Refused;
        }
        catch (BackupTargetException failure)
        {
            await ErrorOutput.LineAsync(failure.Message).ConfigureAwait(false);
            return (int)ExitCode.Unavailable;
        }
        catch (OperationCanceledException)
        {
            await ErrorOutput.LineAsync("Interrupted.").ConfigureAwait(false);
            return (int)ExitCode.Failed;
        }
    }
}
