using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>Polls shards for older changes that watchers have missed, with a limit on concurrent polls.</summary>
/// <remarks>
/// Each reply can be a megabyte, and a thousand watchers may fall behind in all shards at once. Sent together, their
/// polls would delay every other request. Watchers with equal polls share one reply, and a queued poll is dropped if
/// none of its watchers still waits.
/// </remarks>
/// <param name="ask">Sends a poll, and passes the reply to a callback.</param>
/// <param name="isWaiting">Whether a watcher still waits.</param>
/// <param name="take">Gives a watcher the reply.</param>
internal sealed class MissedChanges<TWatcher>(
    Action<PollChanges, Action<KvReply, MonotonicTime>, MonotonicTime> ask,
    Func<TWatcher, bool> isWaiting,
    Action<TWatcher, KvReply, MonotonicTime> take)
{
    public const int AskedMax = 8;

    /// <summary>
    /// After this time a poll no longer counts toward the limit, so that an unreachable shard does not delay the
    /// others.
    /// </summary>
    private const long CountedMilliseconds = 1_000;

    private readonly Dictionary<PollChanges, List<TWatcher>> _watchers = [];
    private readonly Queue<PollChanges> _queued = new();
    private readonly List<(PollChanges Question, long At)> _asked = [];
    private bool _isAsking;

    public void Add(TWatcher watcher, PollChanges question, MonotonicTime now)
    {
        if (!_watchers.TryGetValue(question, out var watchers))
        {
            _watchers.Add(question, watchers = []);
            _queued.Enqueue(question);
        }

        watchers.Add(watcher);
        AskMore(now);
    }

    public void Tick(MonotonicTime now)
    {
        _asked.RemoveAll(asked => now.Milliseconds - asked.At >= CountedMilliseconds);
        AskMore(now);
    }

    private void AskMore(MonotonicTime now)
    {
        // This method can be re-entered: a poll may be answered synchronously, and its watchers then add the next one.
        if (_isAsking)
        {
            return;
        }

        _isAsking = true;
        while (_asked.Count < AskedMax && _queued.TryDequeue(out var question))
        {
            if (_watchers[question].Any(isWaiting))
            {
                _asked.Add((question, now.Milliseconds));
                ask(question, (reply, at) => Replied(question, reply, at), now);
            }
            else
            {
                _watchers.Remove(question);
            }
        }

        _isAsking = false;
    }

    private void Replied(PollChanges question, KvReply reply, MonotonicTime now)
    {
        _asked.RemoveAll(asked => ReferenceEquals(asked.Question, question));
        _watchers.Remove(question, out var watchers);
        foreach (var watcher in watchers!.Where(isWaiting))
        {
            take(watcher, reply, now);
        }

        AskMore(now);
    }
}
