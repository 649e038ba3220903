using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>Releases the memory that is charged for a large reply, once the region has passed the reply on.</summary>
internal sealed class ReleaseReply(RepliesInTransit replies, KvReply reply) : ICallerTurn
{
    /// <param name="awaitsHttp">Whether HTTP callers were just answered. Their continuations charge the value to their
    /// own responses, so the release is queued behind them. Other replies are released at once, because those
    /// continuations need the thread pool.</param>
    public static void Of(KvReply reply, RepliesInTransit replies, bool awaitsHttp)
    {
        if (!RepliesInTransit.IsCounted(reply))
        {
            return;
        }

        if (awaitsHttp)
        {
            RequestThreads.Run(new ReleaseReply(replies, reply));
        }
        else
        {
            replies.Release(reply);
        }
    }

    public void Run() => replies.Release(reply);

    public void Execute() => Run();
}
