using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Backups;

/// <summary>Runs one step of a backup or restore, and shows how far it is.</summary>
/// <param name="total">0 if it is not known.</param>
/// <param name="work">Is given a function to which it reports each amount that it has done, from any thread.</param>
internal delegate Task ShowProgress(string what, long total, string unit, Func<Action<long>, Task> work);

internal static class Progress
{
    public static Task Unseen(string what, long total, string unit, Func<Action<long>, Task> work) => work(_ => { });
}

/// <summary>A cluster that takes cuts. Its methods retry, and then throw <see cref="BackupException"/>.</summary>
internal interface ITakesCuts
{
    Task<ConfigurationDocument> ConfigurationAsync(CancellationToken cancellation);

    /// <returns>For each shard, what names its part of the cut. Null if each shard is to be copied as it is.</returns>
    Task<Dictionary<int, string>?> TakeCutAsync(CancellationToken cancellation);

    /// <summary>Says that a shard's part of a cut is still wanted. A failure shows when the shard is copied.</summary>
    Task KeepCutAsync(int shard, string cut, CancellationToken cancellation);
}

/// <summary>A cluster whose shards can be read and written from here.</summary>
internal interface IBackupCluster : ITakesCuts
{
    /// <summary>Calls <paramref name="read"/> with an export of the shard, and again if that breaks off.</summary>
    /// <param name="cut">Null for the shard as it is now.</param>
    /// <param name="isSummary">The caller needs only the header and the sum, so the node may leave out the rows. The
    /// reader must be set to <c>AcceptsSummary</c>.</param>
    /// <exception cref="CutLostException">The node that kept the shard for the cut has lost it, or is gone.</exception>
    Task<T> ExportAsync<T>(
        int shard, string? cut, Func<ExportReader, CancellationToken, Task<T>> read, CancellationToken cancellation,
        bool isSummary = false);

    /// <returns>How many rows of the restore are in its shard. Null if the part is larger than nodes of every version
    /// take, and has failed: send its rows in smaller parts.</returns>
    Task<long?> RestoreAsync(Restore part, CancellationToken cancellation);

    /// <summary>Makes all requests but the parts of a restore wait, or ends that.</summary>
    /// <param name="backup">As <see cref="ConfigurationDocument.HeldFor"/>.</param>
    Task HoldAsync(string backup, bool isOn, CancellationToken cancellation);

    /// <returns>The users, roles and tokens, as <see cref="Core.Security.SavedAccess"/> writes them.</returns>
    Task<byte[]> SaveUsersAsync(CancellationToken cancellation);

    Task<AccessRestoredDocument> RestoreUsersAsync(AccessRestoreDocument request, CancellationToken cancellation);

    /// <returns>Null if the key is absent.</returns>
    Task<Found?> GetAsync(Key key, CancellationToken cancellation);

    /// <summary>Mends the indexes of all collections, because shards are of different instants.</summary>
    Task MendCollectionsAsync(CancellationToken cancellation);

    /// <summary>Waits for a node that is deleting parts of large values, and keeps all nodes from doing so until the
    /// lock is disposed.</summary>
    Task<HeldLock> PauseCleaningAsync(CancellationToken cancellation);
}
