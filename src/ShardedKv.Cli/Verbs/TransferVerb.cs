using ShardedKv.Backups;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Operations;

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
        catch (BackupException failure)
        {
            await ErrorOutput.LineAsync(failure.Message + failure switch
            {
                BackupDamageException => ". Nothing was written.",
                BackupKeyException => ". See --encryption-key-file.",
                _ => "",
            }).ConfigureAwait(false);
            return (int)(failure.Failure switch
            {
                BackupFailure.Invalid => ExitCode.Usage,
                BackupFailure.Refused or BackupFailure.WrongKey => ExitCode.Refused,
                BackupFailure.Damaged => ExitCode.Damaged,
                BackupFailure.Disk => ExitCode.DataDirectory,
                _ => ExitCode.Unavailable,
            });
        }
        catch (OperationCanceledException)
        {
            await ErrorOutput.LineAsync("Interrupted.").ConfigureAwait(false);
            return (int)ExitCode.Failed;
        }
    }
}
