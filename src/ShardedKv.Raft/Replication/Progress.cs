using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Replication;

/// <summary>
/// Tracks what a leader knows about one follower's log, and decides what the leader may send it next. It sends nothing
/// itself.
/// </summary>
/// <remarks>
/// <para>A follower starts in <see cref="ProgressState.Probe"/>, and moves to <see cref="ProgressState.Replicate"/>
/// once it accepts an append. A rejection, a long silence or compaction of the entries that it needs moves it back. A
/// rejection that points before the leader's first entry moves it to <see cref="ProgressState.Snapshot"/>. In every
/// state, <see cref="Match"/> is less than <see cref="Next"/> and never decreases.</para>
/// <para><see cref="Leading.Leadership"/> reports replies and timeouts to this class, and <see cref="Leading.Sender"/>
/// reads what is due and reports what it has sent.</para>
/// <para>A probe normally carries entries. An empty probe would save bytes when logs conflict, but would cost every new
/// leader an extra round trip.</para>
/// </remarks>
internal sealed class Progress(ReplicaId replica, LogIndex next, InFlight inFlight, long tick)
{
    // With the default timeout of two minutes, ten doublings give more than a day.
    private const int SnapshotDoublingsMax = 10;

    // The most rejections that are ignored as replies to repeated probes. If those probes were lost, the same number of
    // rejections of later appends is ignored instead, so the limit is small.
    private const int RepeatedProbesMax = 4;

    private bool _probeSent;
    private bool _askedSinceHeartbeat;
    // In the Snapshot state, this is the first index that the leader's log still holds.
    private LogIndex _leaderFirstIndex;
    private long _snapshotTick;
    private int _snapshotDoublings;

    // _probes holds the previous index of the last probe and how often it was sent. _repeatedProbes counts the
    // duplicates of a rejected probe that a read-only learner has yet to reject.
    private (LogIndex Previous, int Count) _probes;
    private (LogIndex Previous, int Count) _repeatedProbes;

    public ReplicaId Replica => replica;

    public ProgressState State { get; private set; }

    /// <summary>
    /// The last index up to which the follower's log is durable and equal to the leader's. It never decreases within a
    /// term.
    /// </summary>
    public LogIndex Match { get; private set; }

    /// <summary>The index of the next entry to send. It is always greater than <see cref="Match"/>.</summary>
    public LogIndex Next { get; private set; } = next;

    /// <summary>The tick at which the follower last replied.</summary>
    public long HeardTick { get; private set; } = tick;

    /// <summary>The newest read round this follower has answered.</summary>
    public long ReadRound { get; private set; }

    /// <summary>
    /// Whether the leader should send an empty append at <see cref="Next"/> to check for lost entries. It is set when
    /// the follower answers a heartbeat while earlier appends are still unacknowledged.
    /// </summary>
    public bool GapCheckDue { get; private set; }

    /// <summary>
    /// Whether the leader should send <see cref="InstallSnapshot"/>. That message may be lost, so it is due again after
    /// each reply to a heartbeat.
    /// </summary>
    public bool OfferDue { get; private set; }

    /// <summary>
    /// Whether the follower is a read-only learner. See <see cref="Raft.Replica.SetReadOnlyLearners"/>.
    /// </summary>
    public bool IsReadOnly { get; set; }

    /// <summary>Whether this follower alone should get a heartbeat, outside the regular schedule.</summary>
    public bool HeartbeatDue { get; set; }

    /// <summary>The index up to which the last append allowed this follower to commit.</summary>
    public LogIndex SentCommit { get; set; }

    /// <summary>
    /// Whether a sleeping leader has sent this follower a heartbeat, and has not heard from it since.
    /// </summary>
    public bool IsReminded { get; set; }

    public void Heard(long tick, long readRound)
    {
        IsReminded = false;
        HeardTick = tick;
        ReadRound = Math.Max(ReadRound, readRound);
    }

    /// <summary>
    /// Whether the leader may send an append now. A probe is sent even if there are no new entries, because the leader
    /// of an idle group would otherwise never learn where this follower's log ends.
    /// </summary>
    public bool MaySend(LogIndex last) => State switch
    {
        ProgressState.Replicate => Next <= last && inFlight.HasCapacityFor(last.Value - Next.Value + 1),
        ProgressState.Probe => !_probeSent && (Next <= last || Match < Next.Before()),
        _ => false,
    };

    public void Sent(LogIndex last, int payloadBytes)
    {
        Invariant.Holds(State != ProgressState.Snapshot, "a follower that needs a snapshot is sent no entries");
        if (State == ProgressState.Replicate)
        {
            Next = last.Next();
            inFlight.Add(last, payloadBytes);
        }
        else
        {
            _probeSent = true;
            _probes = (Next.Before(), _probes.Previous == Next.Before() ? _probes.Count + 1 : 1);
        }
    }

    public void GapCheckSent() => GapCheckDue = false;

    public void Offered() => OfferDue = false;

    public void HeartbeatSent() => (_askedSinceHeartbeat, HeartbeatDue) = (false, false);

    /// <returns>True if <see cref="Match"/> has advanced.</returns>
    public bool Accepted(LogIndex match)
    {
        // A heartbeat to a follower that is behind the log's start names index 0, so its reply only shows that the
        // follower is alive.
        match = LogIndex.Max(match, Match);
        var moved = match > Match;
        Match = match;
        inFlight.FreeTo(match);
        switch (State)
        {
            case ProgressState.Probe when moved || match >= Next.Before():
            case ProgressState.Snapshot when match.Next() >= _leaderFirstIndex:
                State = ProgressState.Replicate;
                OfferDue = false;
                _snapshotDoublings = 0;
                break;
            case ProgressState.Snapshot:
                OfferDue |= FirstSinceHeartbeat();
                break;
            case ProgressState.Probe:
                _probeSent &= !FirstSinceHeartbeat();
                break;
            case ProgressState.Replicate when !moved:
                GapCheckDue |= Next.Before() > match && FirstSinceHeartbeat();
                break;
            default:
                break;
        }

        Next = LogIndex.Max(Next, match.Next());
        return moved;
    }

    /// <summary>
    /// Handles a rejected append by probing at an earlier index, or by switching to a snapshot. Stale rejections are
    /// ignored.
    /// </summary>
    /// <param name="previous">The index that the follower did not hold.</param>
    /// <param name="hint">The next index to send, at which the logs may agree.</param>
    /// <param name="first">The first index that the leader's log still holds. Earlier entries need a snapshot.</param>
    /// <param name="now">The current tick.</param>
    public void Rejected(LogIndex previous, LogIndex hint, LogIndex first, long now)
    {
        if (_repeatedProbes.Count > 0 && previous == _repeatedProbes.Previous)
        {
            // Acting on each duplicate rejection would resend the entries that are already in flight.
            _repeatedProbes.Count--;
            return;
        }

        var late = State switch
        {
            ProgressState.Replicate => previous <= Match,
            ProgressState.Probe => previous != Next.Before(),
            _ => true,
        };
        if (late)
        {
            return;
        }

        _repeatedProbes = IsReadOnly && State == ProgressState.Probe
            ? (previous, Math.Min(_probes.Count - 1, RepeatedProbesMax))
            : default;
        _probes = default;
        var next = LogIndex.Max(LogIndex.Min(hint, previous), Match.Next());
        Probe(LogIndex.Max(next, first));
        if (next < first)
        {
            State = ProgressState.Snapshot;
            OfferDue = true;
            _leaderFirstIndex = first;
            _snapshotTick = now;
        }
    }

    /// <summary>
    /// Call when the follower has been silent for too long. Entries for a read-only learner can spend any length of
    /// time on a slow link, so its silence does not cause them to be resent. If they were lost, the gap check finds
    /// that out when the learner answers a heartbeat.
    /// </summary>
    public void HandleSilence(LogIndex first)
    {
        if (!IsReadOnly || State == ProgressState.Snapshot)
        {
            ResetToProbe(first);
        }
    }

    /// <summary>Treats everything in flight as lost, and returns to probing.</summary>
    public void ResetToProbe(LogIndex first)
    {
        if (State != ProgressState.Probe)
        {
            Probe(LogIndex.Max(Match.Next(), first));
        }
    }

    /// <summary>
    /// Abandons a snapshot that was not installed in time, because it holds back log compaction. The next attempt gets
    /// twice as long, since otherwise a store that takes longer to fetch could never be transferred.
    /// </summary>
    /// <param name="ticks">The timeout of the first attempt.</param>
    /// <param name="first">The first index that the leader's log still holds.</param>
    /// <param name="now">The current tick.</param>
    public void CheckSnapshotTimeout(long ticks, LogIndex first, long now)
    {
        if (State == ProgressState.Snapshot && now - _snapshotTick >= ticks << _snapshotDoublings)
        {
            _snapshotDoublings = Math.Min(_snapshotDoublings + 1, SnapshotDoublingsMax);
            ResetToProbe(first);
        }
    }

    /// <summary>Call when the leader's log has been compacted, so that it begins at <paramref name="first"/>.</summary>
    public void Compacted(LogIndex first)
    {
        if (State == ProgressState.Snapshot)
        {
            _leaderFirstIndex = first;
        }

        if (Next < first)
        {
            if (State == ProgressState.Snapshot)
            {
                Next = first;
            }
            else
            {
                Probe(first);
            }
        }
    }

    /// <summary>
    /// Returns true only once between two heartbeats. That limits retries, so that they do not flood a follower with a
    /// slow disk.
    /// </summary>
    private bool FirstSinceHeartbeat()
    {
        var first = !_askedSinceHeartbeat;
        _askedSinceHeartbeat = true;
        return first;
    }

    private void Probe(LogIndex next)
    {
        State = ProgressState.Probe;
        Next = next;
        GapCheckDue = false;
        OfferDue = false;
        _probeSent = false;
        inFlight.Clear();
    }
}
