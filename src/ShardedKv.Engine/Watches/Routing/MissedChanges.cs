using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>Asks shards for the changes that watchers have missed, a few questions at a time.</summary>
/// <remarks>
/// Each reply can have a megabyte, and a thousand watchers may fall behind in all shards at once. Asked together, their
/// questions would hold up every other request. Watchers with the same question share its reply, and a question whose
/// watchers have gone is dropped.
/// </remarks>
/// <param name="ask">Sends a question, and passes the reply to a callback.</param>
/// <param name="isWaiting">Whether a watcher still waits.</param>
/// <param name="take">Gives a watcher the reply.</param>
internal sealed class MissedChanges<TWatcher>(
    Action<PollChanges, Action<KvReply, MonotonicTime>, MonotonicTime> ask,
    Func<TWatcher, bool> isWaiting,
    Action<TWatcher, KvReply, MonotonicTime> take)
{
    public const int AskedMax = 8;

    /// <summary>After this a question counts no longer, so that a silent shard does not hold up the others.</summary>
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
        // A question can be answered at once, and its watchers then ask the next.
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
