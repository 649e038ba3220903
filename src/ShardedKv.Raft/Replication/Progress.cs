namespace ShardedKv.Raft.Replication;

/// <summary>What a leader knows of one follower's log, and what it may send it next. Pure: it sends nothing itself.</summary>
/// <remarks>A probe carries entries. One without them would save bytes where logs conflict, and cost each new leader a round trip.</remarks>
internal sealed class Progress(ReplicaId replica, LogIndex next, InFlight inFlight, long tick)
{
    // With the default of two minutes that is more than a day.
    private const int SnapshotDoublingsMax = 10;

    // Repeated probes may have been lost, and then as many rejections of later appends are passed over.
    private const int RepeatedProbesMax = 4;

    private bool _probeSent;
    private bool _askedSinceHeartbeat;
    private LogIndex _first;
    private long _snapshotTick;
    private int _snapshotDoublings;

    // The index of the last probe and how often it was sent, and the repetitions that a read-only learner has yet to
    // reject.
    private (LogIndex Previous, int Count) _probes;
    private (LogIndex Previous, int Count) _repeatedProbes;

    public ReplicaId Replica => replica;

    public ProgressState State { get; private set; }

    /// <summary>Durable and equal up to here; never falls within a term.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>The first index to send next; always after <see cref="Match"/>.</summary>
    public LogIndex Next { get; private set; } = next;

    /// <summary>The tick of the newest answer.</summary>
    public long HeardTick { get; private set; } = tick;

    /// <summary>The newest read round this follower has answered.</summary>
    public long ReadRound { get; private set; }

    /// <summary>An empty append at Next is due: a heartbeat was answered while appends sent before it are not.</summary>
    public bool GapDue { get; private set; }

    /// <summary>The follower is to be pointed to a snapshot: for the first time, or again after a heartbeat's answer, since the pointer may be lost.</summary>
    public bool OfferDue { get; private set; }

    /// <summary>As in <see cref="Raft.Replica.SetReadOnlyLearners"/>.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>The leader owes this follower a heartbeat, which the others do not get.</summary>
    public bool HeartbeatDue { get; set; }

    /// <summary>The index up to which the last append has let this follower commit.</summary>
    public LogIndex SentCommit { get; set; }

    /// <summary>A sleeping leader has sent this follower a reminder, and has not heard from it since.</summary>
    public bool IsReminded { get; set; }

    public void Heard(long tick, long readRound)
    {
        IsReminded = false;
        HeardTick = tick;
        ReadRound = Math.Max(ReadRound, readRound);
    }

    /// <summary>A probe goes without entries too, when there are none: else an idle group would never learn where this follower stands.</summary>
    public bool MaySend(LogIndex last) => State switch
    {
        ProgressState.Replicate => Next <= last && inFlight.HasRoomFor(last.Value - Next.Value + 1),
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

    public void GapAsked() => GapDue = false;

    public void Offered() => OfferDue = false;

    public void HeartbeatSent() => (_askedSinceHeartbeat, HeartbeatDue) = (false, false);

    /// <returns>True when Match has moved.</returns>
    public bool Accepted(LogIndex match)
    {
        // A heartbeat to a follower that lags behind the log's start asks about place 0: its answer tells of no more than that it was heard.
        match = LogIndex.Max(match, Match);
        var moved = match > Match;
        Match = match;
        inFlight.FreeTo(match);
        switch (State)
        {
            case ProgressState.Probe when moved || match >= Next.Before():
            case ProgressState.Snapshot when match.Next() >= _first:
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
                GapDue |= Next.Before() > match && FirstSinceHeartbeat();
                break;
            default:
                break;
        }

        Next = LogIndex.Max(Next, match.Next());
        return moved;
    }

    /// <param name="previous">The index that the follower did not hold.</param>
    /// <param name="hint">Where its log may agree: the next index to send.</param>
    /// <param name="first">The first index the leader's log can still send; below it only a snapshot helps.</param>
    /// <param name="now">The tick.</param>
    public void Rejected(LogIndex previous, LogIndex hint, LogIndex first, long now)
    {
        if (_repeatedProbes.Count > 0 && previous == _repeatedProbes.Previous)
        {
            // The entries that are on their way by now would be sent once more for each repetition of the probe.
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
            _first = first;
            _snapshotTick = now;
        }
    }

    /// <summary>Entries for a read-only learner may be on a slow link for any length of time, so its silence does not
    /// have them sent again. If they are lost, the check for a gap shows that when it answers a heartbeat.</summary>
    public void GiveUpSilent(LogIndex first)
    {
        if (!IsReadOnly || State == ProgressState.Snapshot)
        {
            GiveUp(first);
        }
    }

    /// <summary>The follower has not answered for long: what was sent is taken for lost.</summary>
    public void GiveUp(LogIndex first)
    {
        if (State != ProgressState.Probe)
        {
            Probe(LogIndex.Max(Match.Next(), first));
        }
    }

    /// <summary>A snapshot holds the log back, so one that is not installed in time is given up. The next gets twice as long: a store that takes longer to fetch would never arrive.</summary>
    /// <param name="ticks">What the first one gets.</param>
    /// <param name="first">The first index the leader's log can still send.</param>
    /// <param name="now">The tick.</param>
    public void GiveUpLateSnapshot(long ticks, LogIndex first, long now)
    {
        if (State == ProgressState.Snapshot && now - _snapshotTick >= ticks << _snapshotDoublings)
        {
            _snapshotDoublings = Math.Min(_snapshotDoublings + 1, SnapshotDoublingsMax);
            GiveUp(first);
        }
    }

    /// <summary>The leader's log now begins at <paramref name="first"/>.</summary>
    public void Compacted(LogIndex first)
    {
        if (State == ProgressState.Snapshot)
        {
            _first = first;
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

    /// <summary>Once per heartbeat what may be lost is sent or asked again: a follower whose disk is slow is not to be flooded.</summary>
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
        GapDue = false;
        OfferDue = false;
        _probeSent = false;
        inFlight.Clear();
    }
}
