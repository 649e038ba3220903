using System.Text;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;
using ShardedKv.Storage.Logs.Reading;
using ShardedKv.Storage.Logs.Recovery;
using ShardedKv.Storage.Logs.Writing;

namespace ShardedKv.Storage.Logs;

/// <summary>
/// Stores the events of many persistence ids in one append-only log of segment files. A node uses it as the write-ahead
/// log of all its Raft replicas, so that they can share syncs.
/// </summary>
/// <remarks>
/// <para>The class is thread-safe. Appends, deletions and queries for the highest sequence number enter one bounded
/// queue, and a single writer thread (<see cref="LogWriter"/>) handles them in order. Each replay reads on a thread of
/// its own. A directory lock keeps anyone else from opening the same log.</para>
/// <para>A write succeeds only after it has been synced, and each <see cref="LogWrite"/> is atomic. The sequence
/// numbers of a persistence id must increase. If the disk fails a write, later writes for the same persistence id are
/// refused until <see cref="HighestAsync"/> is called for it, so that they cannot leave a gap. A failed sync stops the
/// log until <see cref="LogRepair"/> has run.</para>
/// </remarks>
internal sealed class SegmentedLog : IDisposable
{
    /// <summary>The longest persistence id, in bytes of UTF-8.</summary>
    public const int PersistenceIdBytesMax = 1000;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private readonly ILogFiles files;
    private readonly SegmentedLogOptions options;
    private readonly StreamIndex index;
    private readonly LogWriter writer;
    private readonly SemaphoreSlim readers;
    private readonly DirectoryLock? heldLock;
    private int disposed;

    private SegmentedLog(ILogFiles files, SegmentedLogOptions options, DirectoryLock? heldLock, bool hasThread)
    {
        options.Check();
        this.files = files;
        this.options = options;
        this.heldLock = heldLock;
        var recovered = LogRecovery.Open(files, options);
        index = recovered.Index;
        CutBytes = recovered.CutBytes;
        readers = new SemaphoreSlim(options.ReadersMax);
        writer = new LogWriter(files, options, recovered);
        try
        {
            if (hasThread)
            {
                writer.Start();
            }
        }
        catch
        {
            writer.Dispose();
            throw;
        }
    }

    /// <summary>For tests: runs on the writer's thread before each batch.</summary>
    internal Action? BeforeBatch
    {
        get => writer.BeforeBatch;
        set => writer.BeforeBatch = value;
    }

    /// <summary>
    /// Runs on the writer thread after each batch. It must call its argument, which completes all calls of that batch.
    /// Set it before the first write.
    /// </summary>
    internal Action<Action> WrapCompletions
    {
        get => writer.WrapCompletions;
        set => writer.WrapCompletions = value;
    }

    /// <summary>The size of the incomplete last write that recovery truncated, or 0 if there was none.</summary>
    public long CutBytes { get; }

    /// <summary>Whether the queue is empty. The writer thread may still be writing a batch.</summary>
    public bool IsIdle => writer.Queue.Count == 0;

    public LogStatus Status
    {
        get
        {
            var (segments, total, live) = index.Sizes();
            return new LogStatus(
                segments, total, live, writer.Appender.Batches, writer.Appender.SyncTime, writer.Queue.Count,
                writer.Appender.Failure);
        }
    }

    /// <summary>Opens the log in a directory, or creates one if there is none.</summary>
    /// <exception cref="LogException">The log is damaged, marked after a failed sync, of an unknown format or in use,
    /// or the disk failed.</exception>
    public static SegmentedLog Open(string directory, SegmentedLogOptions options)
    {
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        var heldLock = Lock(path);
        try
        {
            return new SegmentedLog(new DiskLogFiles(path), options, heldLock, hasThread: true);
        }
        catch
        {
            heldLock.Dispose();
            throw;
        }
    }

    /// <summary>Whether the directory has any segment file, intact or not.</summary>
    public static bool Exists(string directory) =>
        Directory.Exists(directory)
        && Directory.EnumerateFiles(directory).Any(path => SegmentHeader.TryNumber(Path.GetFileName(path), out _));

    /// <summary>
    /// Returns the size of a write, as it counts toward <see cref="SegmentedLogOptions.WriteBytesMax"/>.
    /// </summary>
    public static long SizeOf(LogWrite write)
    {
        var bytes = RecordFrame.HeaderBytes + (long)Encoding.UTF8.GetByteCount(write.PersistenceId);
        foreach (var logEvent in write.Events)
        {
            bytes += LogBatch.SizeOf(logEvent);
        }

        return bytes;
    }

    /// <summary>Validates a write's persistence id and size, which do not depend on the state of the log.</summary>
    /// <returns>The reason why the write is invalid, or null if it is valid.</returns>
    public LogException? Refusal(LogWrite write)
    {
        var fault = IdFault(write.PersistenceId);
        return fault is not null
                ? new LogException(
                    LogFailure.BadPersistenceId, files.PathOf(""), fault,
                    $"Use a persistence id of 1 to {PersistenceIdBytesMax} bytes in UTF-8")
            : SizeOf(write) > options.WriteBytesMax
                ? new LogException(
                    LogFailure.TooLarge,
                    files.PathOf(""),
                    $"a write has {SizeOf(write)} bytes, but the limit is {options.WriteBytesMax}",
                    "Write less at once, or raise the journal's write-bytes-max")
                : null;
    }

    /// <summary>
    /// Stores the writes in order, each atomically. The task completes when all are synced. If it fails, some of the
    /// first writes may still have been stored.
    /// </summary>
    public Task AppendAsync(IReadOnlyList<LogWrite> writes)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Append(writes, failure =>
        {
            if (failure is null)
            {
                done.SetResult();
            }
            else
            {
                done.SetException(failure);
            }
        });
        return done.Task;
    }

    /// <summary>Works like <see cref="AppendAsync"/>, but reports the outcome to a callback.</summary>
    /// <param name="done">Receives the failure, or null on success. It runs on the writer thread, and holds up all
    /// other writes meanwhile. If the call is refused before it is queued, the callback runs on the caller's
    /// thread.</param>
    public void Append(IReadOnlyList<LogWrite> writes, Action<LogException?> done) =>
        Append(writes, done, wakesWriter: true);

    /// <param name="wakesWriter">False lets further writes join the same sync. The caller must then call
    /// <see cref="WakeWriter"/>.</param>
    internal void Append(IReadOnlyList<LogWrite> writes, Action<LogException?> done, bool wakesWriter)
    {
        var bytes = 0L;
        foreach (var write in writes)
        {
            if (Refusal(write) is { } refusal)
            {
                done(refusal);
                return;
            }

            bytes += SizeOf(write);
        }

        writer.Queue.Add(new AppendItem(writes, bytes, done), wakesWriter);
    }

    internal void WakeWriter() => writer.Queue.WakeWriter();

    /// <summary>Whether the queue holds at most this many calls and bytes.</summary>
    internal bool HasQueuedAtMost(int calls, long bytes) => writer.Queue.HoldsAtMost(calls, bytes);

    /// <summary>
    /// Tells the log whether its disk is nearly full. While it is, new segments are small, and the space of deleted
    /// events is freed much sooner. A log whose queue is full ignores the call.
    /// </summary>
    public void SaveSpace(bool isOn) => writer.Queue.Add(new SaveSpaceItem(isOn));

    /// <summary>
    /// Deletes the events up to a sequence number. The log still remembers the highest sequence number.
    /// </summary>
    public Task DeleteAsync(string persistenceId, long upTo) => Run(new DeleteItem(persistenceId, upTo));

    /// <summary>
    /// Returns the highest sequence number ever stored for the persistence id, or 0, after all earlier calls have
    /// finished. It also allows writes again after a failed one.
    /// </summary>
    public Task<long> HighestAsync(string persistenceId) => Run(new HighestItem(persistenceId));

    /// <summary>
    /// Passes the live events from <paramref name="from"/> to <paramref name="to"/> inclusive to the reader, in order,
    /// and stops after <paramref name="max"/> events.
    /// </summary>
    /// <exception cref="LogException">An event is damaged, or the log has stopped.</exception>
    public async Task ReplayAsync(string persistenceId, long from, long to, long max, LogEventReader reader)
    {
        await readers.WaitAsync().ConfigureAwait(false);
        try
        {
            ObjectDisposedException.ThrowIf(disposed != 0, this);
            if (writer.Appender.Failure is { } failure)
            {
                throw LogException.Stopped(failure);
            }

            // Each replay gets its own thread, so that a hung disk cannot block threads of the pool.
            await Task.Factory.StartNew(
                () =>
                {
                    using var replay = new LogReplay(files, index);
                    replay.Run(persistenceId, from, to, max, reader);
                },
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        }
        finally
        {
            readers.Release();
        }
    }

    /// <summary>Waits for queued calls and running replays to finish, and then closes the files.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref disposed, 1) == 0)
        {
            writer.Dispose();
            for (var i = 0; i < options.ReadersMax; i++)
            {
                readers.Wait();
            }

            readers.Dispose();
            heldLock?.Dispose();
        }
    }

    /// <summary>
    /// Opens a log for tests. If it has no writer thread, the test must call <see cref="RunWriterOnce"/> to process the
    /// queue.</summary>
    internal static SegmentedLog Open(ILogFiles files, SegmentedLogOptions options, bool hasThread) =>
        new(files, options, null, hasThread);

    internal void RunWriterOnce() => writer.RunOnce(wait: false);

    /// <summary>Returns a task that completes once no cleaning is due.</summary>
    internal Task SettledAsync() => Run(new SettledItem());

    internal static DirectoryLock Lock(string path)
    {
        try
        {
            Durably.CreateDirectory(path);
            return DirectoryLock.Take(path);
        }
        catch (DataDirectoryException failure)
        {
            throw new LogException(LogFailure.InUse, path, failure.Reason, failure.Remedy, failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw LogException.Of(failure, path);
        }
    }

    private Task<T> Run<T>(LogItem<T> item)
    {
        writer.Queue.Add(item);
        return item.Outcome;
    }

    private static string? IdFault(string persistenceId)
    {
        try
        {
            var bytes = StrictUtf8.GetByteCount(persistenceId);
            return bytes is 0 or > PersistenceIdBytesMax
                ? $"a persistence id has an invalid length of {bytes} bytes"
                : null;
        }
        catch (EncoderFallbackException)
        {
            return "a persistence id contains an unpaired surrogate";
        }
    }
}
