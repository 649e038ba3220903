using System.Collections.Immutable;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Replication;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Raft.Transfer;

namespace ShardedKv.Raft.Leading;

/// <summary>
/// Decides what a leader sends and when: heartbeats, entries, snapshot references and <see cref="TimeoutNow"/>.
/// </summary>
/// <remarks>
/// The leader sends no message just to announce a new commit index, because the next append or heartbeat carries it.
/// When writes pause, a follower's state therefore lags by at most one heartbeat interval.
/// </remarks>
internal sealed class Sender(ReplicaState state, Leadership leadership)
{
    private int _ticksToHeartbeat = state.Options.HeartbeatTicks;
    private bool _heartbeatDue;

    public void Tick()
    {
        if (--_ticksToHeartbeat <= 0)
        {
            HeartbeatNow();
        }
    }

    public void HeartbeatNow()
    {
        _ticksToHeartbeat = state.Options.HeartbeatTicks;
        if (leadership.Followers.All.Count > 0)
        {
            _heartbeatDue = true;
        }
        else if (leadership.Lease.IsOn)
        {
            // The group has no other member, so the round is confirmed as soon as it starts.
            StartEmptyRound();
            leadership.ConfirmRounds();
        }
    }

    /// <summary>Whether <see cref="SendDueMessages"/> has anything to do.</summary>
    public bool HasWork()
    {
        if (_heartbeatDue || MayStartRound || MayHandOver(out _))
        {
            return true;
        }

        foreach (var follower in leadership.Followers.Span)
        {
            if (follower.HeartbeatDue || follower.GapCheckDue || follower.MaySend(state.Log.LastIndex)
                || (follower.OfferDue && (UsableSnapshot is not null || SnapshotRequestDue)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Puts every message that is due into the outbox. Heartbeats go first, so that large appends do not delay them.
    /// </summary>
    public void SendDueMessages()
    {
        StartRound();
        if (_heartbeatDue)
        {
            _heartbeatDue = false;
            foreach (var follower in leadership.Followers.Span)
            {
                Heartbeat(follower);
            }
        }

        foreach (var follower in leadership.Followers.Span)
        {
            if (follower.HeartbeatDue)
            {
                Heartbeat(follower);
            }

            SendEntries(follower);
            OfferSnapshot(follower);
        }

        if (MayHandOver(out var transfer))
        {
            transfer!.MarkTimeoutNowSent();
            SendTimeoutNow(transfer.Target);
        }
    }

    /// <summary>
    /// Call when this leader steps down because it is no longer a voter. It tells one voter that has the whole log to
    /// campaign at once, which saves an election timeout.
    /// </summary>
    public void TellSuccessor()
    {
        foreach (var follower in leadership.Followers.Span)
        {
            if (follower.Match == state.Log.LastIndex && state.Members.Current.HasVoter(follower.Replica))
            {
                SendTimeoutNow(follower.Replica);
                return;
            }
        }
    }

    private bool MayStartRound => state.HasCommittedInTerm && leadership.Reads.MayStart;

    private SnapshotReference? UsableSnapshot => leadership.Offer.Usable(state.Log.Start.Index);

    private bool SnapshotRequestDue => leadership.Offer.IsRequestDue(state.Ticks);

    /// <summary>
    /// Starts a read round if reads are waiting. With leases, every heartbeat also starts a round, because a lease is
    /// measured from the time at which a round was sent.
    /// </summary>
    private void StartRound()
    {
        if (MayStartRound)
        {
            leadership.Reads.Start(state.Cursor.Commit);
            leadership.Lease.Sent(leadership.Reads.Round, state.Now);
            leadership.Quiescing.Stop();
            _ticksToHeartbeat = state.Options.HeartbeatTicks;
            _heartbeatDue = true;
        }
        else if (_heartbeatDue && leadership.Lease.IsOn)
        {
            StartEmptyRound();
        }
    }

    private void StartEmptyRound()
    {
        leadership.Reads.StartEmpty();
        leadership.Lease.Sent(leadership.Reads.Round, state.Now);
    }

    private void Heartbeat(Progress follower)
    {
        follower.HeartbeatSent();
        var isIdle = leadership.Quiescing.IsAsking || state.Sleep.IsAsleep;
        if (isIdle && (!follower.IsReadOnly || follower.Match == state.Log.LastIndex))
        {
            Invariant.Holds(
                state.Cursor.Commit == state.Log.LastIndex, "a leader that quiesces has committed its whole log");
            state.Outbox.SendNow.Add(new Quiesce(state.Log.Last, leadership.Quiescing.Attempt)
            {
                From = state.Self,
                To = follower.Replica,
                Term = state.Term,
            });
        }
        else
        {
            Append(follower, PositionOrZero(follower.Match), []);
        }
    }

    private void SendEntries(Progress follower)
    {
        if (follower.GapCheckDue)
        {
            follower.GapCheckSent();
            Append(follower, PositionOrZero(follower.Next.Before()), [], checksForGap: true);
        }

        while (follower.MaySend(state.Log.LastIndex))
        {
            if (follower is { IsReadOnly: true, State: ProgressState.Probe })
            {
                // A probe is repeated with each heartbeat, and copies of its entries would fill a slow link.
                Append(follower, PositionOrZero(follower.Next.Before()), []);
                follower.Sent(follower.Next.Before(), payloadBytes: 0);
                return;
            }

            var entries = state.Log.Batch(
                follower.Next, state.Options.AppendEntriesMax, state.Options.AppendBytesMax, out var payloadBytes);
            var previous = follower.Next.Before();
            Invariant.Holds(previous >= state.Log.Start.Index, "entries are sent from the log's start on");
            Append(follower, PositionOrZero(previous), entries);
            follower.Sent(new LogIndex(previous.Value + entries.Length), payloadBytes);
        }
    }

    private void OfferSnapshot(Progress follower)
    {
        if (!follower.OfferDue)
        {
            return;
        }

        if (UsableSnapshot is { } snapshot)
        {
            follower.Offered();
            state.Outbox.SendNow.Add(
                new InstallSnapshot(snapshot) { From = state.Self, To = follower.Replica, Term = state.Term });
        }
        else if (SnapshotRequestDue)
        {
            leadership.Offer.Asked(state.Ticks);
            state.Outbox.SnapshotWanted = true;
        }
    }

    /// <summary>
    /// Whether the target of a transfer can be told to campaign now. It cannot during a joint configuration, because
    /// the leader will still append the final configuration, and the target would lack that entry.
    /// </summary>
    private bool MayHandOver(out LeaderTransfer? transfer)
    {
        transfer = leadership.Transfer;
        return transfer is not null && !state.Members.Current.IsJoint
            && leadership.Followers.Find(transfer.Target) is { } target
            && transfer.MaySendTimeoutNow(target.Match, state.Log.LastIndex);
    }

    private void SendTimeoutNow(ReplicaId target)
    {
        // Voters grant this campaign their votes despite their lease promises, even if the order arrives late. The
        // lease must therefore end for the rest of the term.
        leadership.Lease.End();
        state.Outbox.SendNow.Add(new TimeoutNow { From = state.Self, To = target, Term = state.Term });
    }

    private void Append(
        Progress follower, LogPosition previous, ImmutableArray<Entry> entries, bool checksForGap = false)
    {
        follower.SentCommit = LogIndex.Min(state.Cursor.Commit, new(previous.Index.Value + entries.Length));
        state.Outbox.SendNow.Add(new AppendEntries(previous, entries, state.Cursor.Commit, leadership.Reads.Round)
        {
            ChecksForGap = checksForGap,
            From = state.Self,
            To = follower.Replica,
            Term = state.Term,
        });
    }

    /// <summary>
    /// Returns the position of the entry at an index. For an index before the log's start it returns
    /// <see cref="LogPosition.Zero"/>, which every log holds, so a heartbeat that names it is always accepted.
    /// </summary>
    private LogPosition PositionOrZero(LogIndex index) =>
        state.Log.TermAt(index) is { } term ? new LogPosition(index, term) : LogPosition.Zero;
}
