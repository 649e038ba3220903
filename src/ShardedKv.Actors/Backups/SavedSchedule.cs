using System.Text.Json;
using ShardedKv.Backups;
using ShardedKv.Backups.Scheduling;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Backups;

/// <summary>Keeps the time that a node has measured since the newest restore point in its data directory, and the
/// ids of the cluster's last points.</summary>
/// <remarks>Without it, a cluster that never runs for a whole interval would count no time, and keep its points for
/// ever. The time may be lost or out of date, which only keeps points longer.</remarks>
internal sealed class SavedSchedule(DataDirectory directory, BackupPolicy policy)
{
    private const string FileName = "backup-schedule.json";

    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private volatile OwnPoint[] _own = [];
    private TimeSpan _unsaved;

    public Task Saving { get; private set; } = Task.CompletedTask;

    /// <returns>Null if there is no such file, or if it is damaged.</returns>
    public static BackupSchedule? Read(string dataDirectory)
    {
        try
        {
            var path = Path.Combine(dataDirectory, FileName);
            var saved = File.Exists(path) ? BackupJson.Decode<BackupSchedule?>(File.ReadAllBytes(path)) : null;
            return saved is { Holds.IsDefault: false, Damaged.IsDefault: false }
                ? saved with { Failures = 0, Failure = null, PruningFailure = null }
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Saves the schedule now and then, and never waits for the disk.</summary>
    public void Pass(TimeSpan elapsed, BackupScheduler scheduler)
    {
        _unsaved += elapsed;
        if (Saving.IsCompleted && scheduler.Schedule.Newest is not null
            && (_unsaved >= PauseMax || _unsaved >= policy.KeepFor / 8))
        {
            _unsaved = TimeSpan.Zero;
            Saving = Blocking.RunAsync(() => Save(scheduler));
        }
    }

    /// <returns>Whether the disk has the schedule's own points now.</returns>
    public Task<bool> SaveOwnAsync(BackupScheduler scheduler) => _own.SequenceEqual(scheduler.Schedule.Own ?? [])
        ? Task.FromResult(true)
        : Blocking.RunAsync(() => Save(scheduler));

    private bool Save(BackupScheduler scheduler)
    {
        try
        {
            lock (_gate)
            {
                var schedule = scheduler.Schedule;
                if (!directory.TryReplace(FileName, BackupJson.Encode(schedule)))
                {
                    return false;
                }

                _own = [.. schedule.Own ?? []];
                return true;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The node reports a full or failing disk by itself.
            return false;
        }
    }
}
