using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Threads;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Security;

namespace ShardedKv.Actors.Backups;

/// <summary>Keeps a restore at the start from opening data that needed a login.</summary>
internal static class StartLogin
{
    private const string Closed =
        "the cluster was restored from one that required a login, and has no users yet; on the machine of a node, run "
        + "`skv auth recover --data-directory DIRECTORY`, and use its token for `skv user add NAME --role admin`";

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>If the point's cluster required a login, restores its users, or else requires one without them.
    /// </summary>
    public static async Task KeepAsync(
        StoredBackup point, NodeCluster cluster, Action<string> warn, CancellationToken cancellation)
    {
        try
        {
            if (point.Access is { } saved && SavedAccess.Read(saved).IsLoginRequired)
            {
                (await new UsersRestore(point, overwrite: true).RunAsync(cluster, cancellation).ConfigureAwait(false))
                    .ForEach(warn);
                return;
            }

            if (!point.RequiresLogin)
            {
                return;
            }
        }
        catch (BackupException refused) when (refused.Failure is BackupFailure.Refused or BackupFailure.Damaged)
        {
            warn($"The users cannot be restored, so the cluster stays closed: {refused.Message}");
        }

        await cluster.RequireLoginAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Has the log and the health checks say how to get in, until there is a user or the node ends.</summary>
    public static async Task WarnWhileClosedAsync(NodeCondition condition, Task ended, ILoggingAdapter log)
    {
        while (!ended.IsCompleted && AccessState.Decode(condition.Access.State!.Access.Content)
            is { IsLoginRequired: true, Users.IsEmpty: true })
        {
            if (condition.LoginWarning is null)
            {
                condition.LoginWarning = Closed;
                log.Warning("Nobody can log in: {0}", Closed);
            }

            await ended.EndsWithinAsync(LookInterval).ConfigureAwait(false);
        }

        condition.LoginWarning = null;
    }
}
