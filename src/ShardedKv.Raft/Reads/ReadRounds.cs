using System.Runtime.InteropServices;

namespace ShardedKv.Raft.Reads;

/// <summary>Batches a leader's reads into rounds of confirmation (ReadIndex, thesis §6.4).</summary>
/// <remarks>
/// A read may be served at the commit index at which its round started, once a quorum has answered a message that was
/// sent after that start. Only one round with reads is in flight at a time, and reads that arrive meanwhile share the
/// next one.
/// </remarks>
internal sealed class ReadRounds(int pendingMax)
{
    private List<RoundRead> _inRound = [];
    private List<RoundRead> _waiting = [];
    private LogIndex _readIndex;
    private long _readRound;

    /// <summary>
    /// The number of the newest round, with or without reads, or 0 before the first. Every append carries it.
    /// </summary>
    public long Round { get; private set; }

    public bool IsInFlight => _inRound.Count > 0;

    public bool MayStart => !IsInFlight && _waiting.Count > 0;

    /// <returns>False if too many reads are pending.</returns>
    public bool TryAdd(ReadToken token)
    {
        if (_inRound.Count + _waiting.Count >= pendingMax)
        {
            return false;
        }

        _waiting.Add(new RoundRead(null, token.Value));
        return true;
    }

    /// <summary>
    /// Queues a follower's request, unless it is already in the current round. It replaces any waiting request of the
    /// same follower, so these requests need no limit.
    /// </summary>
    public void Add(ReplicaId follower, long request)
    {
        var read = new RoundRead(follower, request);
        if (_inRound.Contains(read))
        {
            return;
        }

        _waiting.RemoveAll(other => other.Follower == follower);
        _waiting.Add(read);
    }

    /// <summary>Starts a round for all waiting reads.</summary>
    /// <param name="commit">The commit index. It covers every write acknowledged so far, because the leader has
    /// committed an entry of its own term.</param>
    public void Start(LogIndex commit)
    {
        Invariant.Holds(MayStart, "one read round at a time");
        (_inRound, _waiting) = (_waiting, _inRound);
        _readIndex = commit;
        Round++;
        _readRound = Round;
    }

    /// <summary>Starts a round without reads, which serves only to renew the lease.</summary>
    public void StartEmpty() => Round++;

    /// <param name="majorityRound">The newest round that a majority has answered.</param>
    /// <param name="confirmed">Called for each read of the round, with its index.</param>
    public void Confirm(long majorityRound, Action<RoundRead, LogIndex> confirmed)
    {
        if (majorityRound < _readRound)
        {
            return;
        }

        foreach (var read in _inRound)
        {
            confirmed(read, _readIndex);
        }

        _inRound.Clear();
    }

    /// <summary>
    /// Fails all local reads. Forwarded reads are just dropped, because their followers time out or notice the change
    /// of leader by themselves.
    /// </summary>
    public void FailAll(List<ReadToken> failed)
    {
        failed.AddRange(
            from read in _inRound.Concat(_waiting) where read.Follower is null select new ReadToken(read.Id));
        _inRound.Clear();
        _waiting.Clear();
    }
}

/// <summary>A read that waits for a round of confirmation.</summary>
/// <param name="Follower">The member that forwarded the read, or null for a local read.</param>
/// <param name="Id">The follower's request number, or the value of a local read's token.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RoundRead(ReplicaId? Follower, long Id);
