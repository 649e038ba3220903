using Akka.Dispatch;
using ShardedKv.Actors.Threads;
using ShardedKv.Storage;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Journals;

/// <summary>
/// Batches the log writes of a node's replicas (group commit), so that they share syncs and network frames.
/// </summary>
/// <remarks>
/// All replicas that are ready to run on one thread queue their writes before the log's writer is woken. After the sync
/// they all continue on the writer thread, so their acknowledgements leave in one frame per peer, and their next
/// entries join the next sync. A single event loop for all groups would do the same, but could use only one core.
/// </remarks>
internal sealed class GroupCommit(SegmentedLog log) : IRunnable
{
    /// <summary>
    /// If more calls or bytes than these limits are queued, the replicas continue on the thread pool, so that the
    /// writer thread can start the next batch.
    /// </summary>
    private const int QueuedCallsMax = 8;

    private const int QueuedBytesMax = 64 * 1024;

    /// <summary>
    /// Makes the replicas of each batch continue together on the writer thread. Call it once, right after opening the
    /// log.
    /// </summary>
    public static void BatchCompletionsOf(SegmentedLog log) => log.WrapCompletions = answer =>
    {
        using var stretch = log.HasQueuedAtMost(QueuedCallsMax, QueuedBytesMax) ? RequestThreads.Begin() : default;
        answer();
    };

    /// <summary>
    /// Queues a write, and wakes the writer only after the other actors that are waiting for this thread have run.
    /// </summary>
    public void Append(LogWrite write, Action<LogException?> done)
    {
        log.Append([write], done, wakesWriter: false);
        RequestThreads.RunAfterOthers(this);
    }

    public void Execute() => Run();

    public void Run() => log.WakeWriter();
}
