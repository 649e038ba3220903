using System.Diagnostics;
using Akka.Event;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Storage;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Replicas;

/// <summary>Decides which engine a node's new stores use, and has its SQLite stores converted one at a time.</summary>
internal sealed class StoreEngines
{
    /// <summary>After a conversion has failed, usually for lack of disk space, its store waits this long.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, long> _failedAt = [];
    private readonly EngineSettings _settings;
    private readonly DataDirectory _directory;
    private readonly DiskBudget _diskSpace;
    private readonly ILoggingAdapter _log;
    private readonly bool _wantsRocksDb;
    private bool _isConverting;

    public StoreEngines(EngineSettings settings, DataDirectory directory, DiskBudget room, ILoggingAdapter log)
    {
        (_settings, _directory, _diskSpace, _log) = (settings, directory, room, log);
        _wantsRocksDb = settings.PrefersRocksDb && RocksLibrary.Problem is null;
        if (settings.PrefersRocksDb && RocksLibrary.Problem is { } problem)
        {
            log.Warning(
                "This node keeps its stores in SQLite, which writes more slowly as the data grows, because RocksDB is "
                + "not available: {0}. Set sharded-kv.store.engine = sqlite to turn this warning off.",
                problem);
        }
    }

    /// <summary>Returns the engine for a store that is created now. It may be called from any thread.</summary>
    public StoreEngine ForNewStores() =>
        _wantsRocksDb && _directory.AllowsRocksDb ? StoreEngine.RocksDb : StoreEngine.Sqlite;

    /// <summary>Allows RocksDB in an old data directory once the upgrade is final. Call with each new state of the
    /// cluster, before starting the replicas that it places on this node.</summary>
    public void ApplyClusterState(MetaState meta)
    {
        if (_wantsRocksDb && !meta.IsBelowOldestLevel && !_directory.AllowsRocksDb)
        {
            try
            {
                _directory.AllowRocksDb();
            }
            catch (DataDirectoryException refused)
            {
                _log.Warning("The stores stay in SQLite for now: {0}", refused.Message);
            }
        }
    }

    /// <summary>Tries to begin a store's conversion to RocksDB. It may be called from any thread.</summary>
    /// <param name="from">The SQLite file.</param>
    /// <returns>Null if the conversion cannot begin now, for example because another is running.</returns>
    public IConversionTurn? TryBeginConversion(GroupId group, ReplicaFiles files, string from, long bytes)
    {
        if (ForNewStores() != StoreEngine.RocksDb || files.Store != from || !TryAcquireSlot(group))
        {
            return null;
        }

        try
        {
            var to = files.StageConversion();
            var claim = _diskSpace.Claim(to, bytes, $"convert the store of group {group} to RocksDB");
            return new StoreConversionSlot(
                group, files, from, to, _settings.ConversionBytesPerSecond, claim, _log,
                failure => ReleaseSlot(group, failure));
        }
        catch (Exception failure) when (failure is StoreException or IOException or UnauthorizedAccessException)
        {
            ReleaseSlot(group, failure);
            return null;
        }
    }

    private bool TryAcquireSlot(GroupId group)
    {
        lock (_gate)
        {
            if (_isConverting
                || (_failedAt.TryGetValue(group, out var at) && Stopwatch.GetElapsedTime(at) < RetryPause))
            {
                return false;
            }

            _failedAt.Remove(group);
            return _isConverting = true;
        }
    }

    private void ReleaseSlot(GroupId group, Exception? failure)
    {
        lock (_gate)
        {
            _isConverting = false;
            if (failure is not null)
            {
                _failedAt[group] = Stopwatch.GetTimestamp();
                _log.Warning(
                    "Group {0}: the store stays in SQLite for now, and its conversion will be tried again in {1} "
                    + "minutes: {2}",
                    group, RetryPause.TotalMinutes, (failure.InnerException as DiskFullException ?? failure).Message);
            }
        }
    }
}
