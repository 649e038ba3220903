using Akka.Dispatch;
using ShardedKv.Actors.Threads;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Journals;

/// <summary>Lets the replicas of a node share their syncs and their frames to each peer.</summary>
/// <remarks>The replicas that run on one thread all write before the log's writer is woken. After the sync they all go
/// on together on the writer's thread, so their acknowledgements leave in one frame for each peer, and their next
/// entries join the next sync. One loop for all groups would do the same, but could use only one core.</remarks>
internal sealed class LogTurns(SegmentedLog log) : IRunnable
{
    /// <summary>If more than this waits for the disk, the writer leaves the replicas to the thread pool.</summary>
    private const int QueuedCallsMax = 8;

    private const int QueuedBytesMax = 64 * 1024;

    /// <summary>To be called once, when the log has been opened.</summary>
    public static void ShareAnswersOf(SegmentedLog log) => log.AroundAnswers = answer =>
    {
        using var stretch = log.HasQueuedAtMost(QueuedCallsMax, QueuedBytesMax) ? RequestThreads.Begin() : default;
        answer();
    };

    public void Append(LogWrite write, Action<LogException?> done)
    {
        log.Append([write], done, wakesWriter: false);
        RequestThreads.RunAfterOthers(this);
    }

    public void Execute() => Run();

    public void Run() => log.WakeWriter();
}
