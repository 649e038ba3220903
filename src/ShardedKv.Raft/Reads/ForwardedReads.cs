using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Reads;

/// <summary>
/// Holds the reads of a follower or learner until the leader returns their read index (end of thesis §6.4).
/// </summary>
/// <remarks>
/// Only one request is in flight at a time, and reads that arrive meanwhile share the next one. An unanswered request
/// is retried, and all reads fail if the leader does not reply in time.
/// </remarks>
/// <param name="pendingMax">The maximum number of pending reads.</param>
/// <param name="firstRequest">The base of the request numbers. It must differ after each restart, so that a reply to a
/// request from before a crash matches no new request.</param>
internal sealed class ForwardedReads(int pendingMax, int repeatTicks, int answerTicksMax, long firstRequest)
{
    private List<ReadToken> _inFlight = [];
    private List<ReadToken> _waiting = [];
    private bool _isDue;
    private int _ticks;

    /// <summary>The newest request's number.</summary>
    public long Request { get; private set; } = firstRequest;

    public bool Any => _inFlight.Count + _waiting.Count > 0;

    /// <summary>Whether a request should be sent now, either a new one or a retry of the one in flight.</summary>
    public bool IsDue => _isDue || (_inFlight.Count == 0 && _waiting.Count > 0);

    /// <returns>False if too many reads are pending.</returns>
    public bool TryAdd(ReadToken token)
    {
        if (_inFlight.Count + _waiting.Count >= pendingMax)
        {
            return false;
        }

        _ticks = Any ? _ticks : 0;
        _waiting.Add(token);
        return true;
    }

    /// <summary>
    /// Records that the caller is sending <see cref="Request"/> to the leader. Waiting reads join only a new request,
    /// never a retry, because the reply to the request in flight may predate them.
    /// </summary>
    public void MarkSent()
    {
        Invariant.Holds(IsDue, "a request is sent when one is due");
        _isDue = false;
        if (_inFlight.Count == 0)
        {
            (_inFlight, _waiting) = (_waiting, _inFlight);
            Request++;
            _ticks = 0;
        }
    }

    /// <returns>False if the request has timed out. The caller must then call <see cref="FailAll"/>.</returns>
    public bool Tick()
    {
        _ticks++;
        _isDue |= _inFlight.Count > 0 && _ticks % repeatTicks == 0;
        return !Any || _ticks < answerTicksMax;
    }

    /// <summary>Confirms the reads of the request in flight. A stale or duplicate reply confirms nothing.</summary>
    public void HandleReply(ReadIndexReply reply, List<ReadState> confirmed)
    {
        if (reply.Request != Request)
        {
            return;
        }

        foreach (var token in _inFlight)
        {
            confirmed.Add(new ReadState(token, reply.Index));
        }

        _inFlight.Clear();
        _isDue = false;
    }

    public void FailAll(List<ReadToken> failed)
    {
        failed.AddRange(_inFlight);
        failed.AddRange(_waiting);
        _inFlight.Clear();
        _waiting.Clear();
        _isDue = false;
    }
}
