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
    public const int InFlightMax = 8;

    /// <summary>
    /// After this time a poll no longer counts toward the limit, so that an unreachable shard does not delay the
    /// others.
    /// </summary>
    private const long CountedMilliseconds = 1_000;

    private readonly Dictionary<PollChanges, List<TWatcher>> _watchers = [];
    private readonly Queue<PollChanges> _queued = new();
    private readonly List<(PollChanges Question, long At)> _inFlight = [];
    private bool _isSending;

    public void Add(TWatcher watcher, PollChanges question, MonotonicTime now)
    {
        if (!_watchers.TryGetValue(question, out var watchers))
        {
            _watchers.Add(question, watchers = []);
            _queued.Enqueue(question);
        }

        watchers.Add(watcher);
        SendQueued(now);
    }

    public void Tick(MonotonicTime now)
    {
        _inFlight.RemoveAll(asked => now.Milliseconds - asked.At >= CountedMilliseconds);
        SendQueued(now);
    }

    private void SendQueued(MonotonicTime now)
    {
        // This method can be re-entered: a poll may be answered synchronously, and its watchers then add the next one.
        if (_isSending)
        {
            return;
        }

        _isSending = true;
        while (_inFlight.Count < InFlightMax && _queued.TryDequeue(out var question))
        {
            if (_watchers[question].Any(isWaiting))
            {
                _inFlight.Add((question, now.Milliseconds));
                ask(question, (reply, at) => Replied(question, reply, at), now);
            }
            else
            {
                _watchers.Remove(question);
            }
        }

        _isSending = false;
    }

    private void Replied(PollChanges question, KvReply reply, MonotonicTime now)
    {
        _inFlight.RemoveAll(asked => ReferenceEquals(asked.Question, question));
        _watchers.Remove(question, out var watchers);
        foreach (var watcher in watchers!.Where(isWaiting))
        {
            take(watcher, reply, now);
        }

        SendQueued(now);
    }
}
