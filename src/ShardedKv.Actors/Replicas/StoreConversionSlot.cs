using Akka.Event;
using ShardedKv.Raft;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Replicas;

/// <summary>Manages the files, the reserved disk space and the log messages of one store's conversion from SQLite to
/// RocksDB.</summary>
internal sealed class StoreConversionSlot : IConversionTurn
{
    /// <summary>The conversion of a smaller store is not logged at info level. It takes only moments, and happens to
    /// the meta group's store in every new cluster.</summary>
    private const long AnnouncedBytesMin = 1L << 20;

    private readonly GroupId _group;
    private readonly ReplicaFiles _files;
    private readonly string _from;
    private readonly DiskBudget.Claimed _claim;
    private readonly ILoggingAdapter _log;
    private readonly Action<Exception?> _ended;
    private long _bytes;
    private bool _isSwitched;
    private Exception? _failure;

    /// <param name="ended">Called once, with the failure if there was one.</param>
    public StoreConversionSlot(
        GroupId group, ReplicaFiles files, string from, string to, long bytesPerSecond, DiskBudget.Claimed claim,
        ILoggingAdapter log, Action<Exception?> ended)
    {
        (_group, _files, _from, _claim, _log, _ended) = (group, files, from, claim, log, ended);
        (Path, BytesPerSecond) = (to, bytesPerSecond);
    }

    public string Path { get; }

    public long BytesPerSecond { get; }

    public void Grow(long bytes)
    {
        _claim.Take(bytes);
        if (_bytes < AnnouncedBytesMin && _bytes + bytes >= AnnouncedBytesMin)
        {
            _log.Info("Group {0}: converting the store from SQLite to RocksDB; it keeps serving meanwhile", _group);
        }

        _bytes += bytes;
    }

    public bool TrySwitch()
    {
        try
        {
            _isSwitched = _files.TrySwitch(_from, Path);
        }
        catch (Exception failure) when (_files.IsUncertain)
        {
            throw new StoreException(
                StoreFailure.InputOutput, Path,
                $"A disk error interrupted the switch to the converted store: {failure.Message}", failure);
        }

        if (_isSwitched)
        {
            _log.Log(
                _bytes >= AnnouncedBytesMin ? LogLevel.InfoLevel : LogLevel.DebugLevel,
                $"Group {_group}: the conversion has copied {_bytes >> 20} MiB, and the store is now in RocksDB");
        }

        return _isSwitched;
    }

    public void Failed(Exception cause) => _failure = cause;

    public void Dispose()
    {
        try
        {
            if (!_files.IsUncertain)
            {
                _files.Delete(_isSwitched ? _from : Path);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The leftover file is deleted the next time that the store is opened.
        }

        _claim.Dispose();
        _ended(_failure);
    }
}
