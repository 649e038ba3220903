using ShardedKv.Raft.Leading;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Elections;

/// <summary>
/// Runs a replica's side of elections: it campaigns for leadership and answers other candidates (Raft §5.2; pre-vote,
/// thesis §9.6).
/// </summary>
/// <remarks>
/// A campaign has two phases. The replica first asks for pre-votes, which changes no term. Once a quorum has granted
/// them, it raises its term and asks for votes. It becomes leader when a quorum has voted for it and its own term and
/// vote are durable. A leadership transfer and a forced takeover skip the first phase.
/// </remarks>
internal sealed class Election(ReplicaState state)
{
    private Term? _yieldedIn;

    /// <summary>See <see cref="Replica.AvoidSplitVotes"/>.</summary>
    public bool AvoidsSplitVotes { get; set; }

    /// <summary>Call when an election timeout has passed without a message from a leader.</summary>
    /// <remarks>
    /// A learner cannot campaign, but it forgets the leader as a voter does, so that it does not report a dead one. If
    /// groups may sleep, the leader may never contact a learner that has restarted and lost its unsynced entries. The
    /// learner therefore asks for pre-votes, which makes a sleeping leader send to it.
    /// </remarks>
    public void TimedOut()
    {
        if (MayLead)
        {
            PreCampaign();
        }
        else if (!state.ProtectsLeader)
        {
            state.SetLeader(null);
            if (state.Options.QuiesceAfterTicks > 0
                && (state.Members.Current.HasMember(state.Self) || state.IsReadOnly(state.Self)))
            {
                AskForPreVotes();
            }
        }
    }

    /// <summary>
    /// Call once per tick. A leader falls asleep without waiting for its read-only learners, so a read-only learner
    /// that misses two heartbeats asks for the next one. Otherwise it would time out and forget its leader again and
    /// again while it catches up.
    /// </summary>
    public void ProbeSilentLeader()
    {
        if (state.Options.QuiesceAfterTicks > 0 && state.Leader is not null && state.IsReadOnly(state.Self)
            && state.Contact.SilentTicks(state.Ticks) == (2 * state.Options.HeartbeatTicks) + 1)
        {
            state.LeaderProbe.Begin();
        }
    }

    /// <summary>
    /// Asks whether a quorum would vote for this replica, without raising the term. A replica that was cut off, or
    /// whose log is behind, thus cannot depose the leader when it returns. The call does nothing if this replica leads,
    /// has recently heard from a leader, or may not lead.
    /// </summary>
    public void PreCampaign()
    {
        if (state.ProtectsLeader || !MayLead)
        {
            return;
        }

        state.BecomeFollower(leader: null);
        state.Role = ReplicaRole.PreCandidate;
        state.Candidacy = new VoteTally(state.Members.Current) { AskedTick = state.Ticks };
        state.Candidacy.Grant(state.Self);
        state.ElectionClock.Restart();
        AskForPreVotes();
        CampaignIfPreVoteWon();
    }

    /// <summary>Raises the term, votes for this replica, and asks the other voters for their votes.</summary>
    /// <param name="transfer">True if the leader ordered this election, so voters may vote although they have recently
    /// heard from that leader.</param>
    public void Campaign(bool transfer)
    {
        if (state.Role == ReplicaRole.Leader || !MayLead)
        {
            return;
        }

        state.SetHardState(new HardState(state.Term.Next(), state.Self));
        state.Role = ReplicaRole.Candidate;
        state.SetLeader(null);
        state.Candidacy = new VoteTally(state.Members.Current) { AskedTick = state.Ticks, IsTransfer = transfer };
        state.ElectionClock.Restart();
        foreach (var voter in OtherVoters())
        {
            state.Outbox.AskVote(voter, state.Term, state.Log.Last, transfer);
        }
    }

    /// <summary>
    /// Call once per tick. At each heartbeat interval, it repeats the request to every voter that has not granted its
    /// vote (Raft §5.1). A request is lost if the voter's node is still starting, and a voter that has just heard from
    /// a leader refuses now but may agree a moment later. Without the retry, either case would cost another election
    /// timeout.
    /// </summary>
    public void Tick()
    {
        if (state.Candidacy is not { } candidacy || state.Ticks - candidacy.AskedTick < state.Options.HeartbeatTicks
            || state.Disk.AnyOutstanding)
        {
            return;
        }

        candidacy.AskedTick = state.Ticks;
        foreach (var voter in OtherVoters().Where(voter => !candidacy.HasVoteOf(voter)))
        {
            if (state.Role == ReplicaRole.Candidate)
            {
                state.Outbox.AskVote(voter, state.Term, state.Log.Last, candidacy.IsTransfer);
            }
            else
            {
                AskForPreVote(voter);
            }
        }
    }

    /// <summary>
    /// Whether the message is a request for a vote that must be refused without even adopting its term, because this
    /// replica leads or has recently heard from a leader (thesis §4.2.3).
    /// </summary>
    public bool IgnoresVoteRequest(Message message) =>
        message is RequestPreVote or RequestVote { Transfer: false } && state.ProtectsLeader;

    public void Answer(RequestPreVote request)
    {
        var granted = !IgnoresVoteRequest(request) && request.Term == state.Term && request.LastLog >= state.Log.Last;
        state.Outbox.Send(
            new PreVoteReply(granted) { From = state.Self, To = request.From, Term = state.Term },
            state.Disk.HardStateDurable);
        if (granted && YieldsTo(request))
        {
            _yieldedIn = state.Term;
            state.BecomeFollower(leader: null);
        }
    }

    public void Answer(RequestVote request)
    {
        var granted = !IgnoresVoteRequest(request) && Voting.Grants(state.HardState, state.Log.Last, request);
        if (granted)
        {
            if (state.HardState.VotedFor is null)
            {
                state.SetHardState(state.HardState with { VotedFor = request.From });
            }

            if (state.Role == ReplicaRole.PreCandidate)
            {
                state.BecomeFollower(leader: null);
            }

            state.ElectionClock.Restart();
        }

        var silence = granted && state.Silence.IsReported ? state.Silence.Milliseconds : 0;
        var reply = new VoteReply(granted) { From = state.Self, To = request.From, Term = state.Term };
        state.Outbox.Send(reply with { SilenceMilliseconds = silence }, state.Disk.HardStateDurable);
    }

    /// <summary>
    /// Counts a pre-vote. A reply to an earlier attempt in the same term counts too. That is safe because a pre-vote
    /// promises nothing, and only the real vote decides.
    /// </summary>
    public void Count(PreVoteReply reply)
    {
        if (state is { Role: ReplicaRole.PreCandidate, Candidacy: { } candidacy } && reply.Granted)
        {
            candidacy.Grant(reply.From);
            CampaignIfPreVoteWon();
        }
    }

    public void Count(VoteReply reply)
    {
        if (state is { Role: ReplicaRole.Candidate, Candidacy: { } candidacy } && reply.Granted)
        {
            candidacy.Grant(reply.From, reply.SilenceMilliseconds);
            LeadIfWon(candidacy);
        }
    }

    /// <summary>
    /// Call after each completed write. A candidate's own vote counts only once it is durable, like any other vote.
    /// </summary>
    public void CountOwnVote()
    {
        if (state is { Role: ReplicaRole.Candidate, Candidacy: { } candidacy } && state.Disk.HardStateDurable)
        {
            candidacy.Grant(state.Self, state.Silence.Milliseconds);
            LeadIfWon(candidacy);
        }
    }

    /// <summary>
    /// Whether this replica withdraws because a rival asks for pre-votes at the same time. The more up-to-date log
    /// wins, and then the lower ID. A replica yields only once per term, because a rival that can send but not receive
    /// would otherwise prevent every election. A learner asks only to find the leader, so it is no rival.
    /// </summary>
    private bool YieldsTo(RequestPreVote rival) =>
        AvoidsSplitVotes && state.Role == ReplicaRole.PreCandidate && _yieldedIn != state.Term
        && state.Members.Current.HasVoter(rival.From)
        && (rival.LastLog > state.Log.Last || rival.From.Value < state.Self.Value);

    private void AskForPreVotes()
    {
        foreach (var voter in OtherVoters())
        {
            AskForPreVote(voter);
        }
    }

    private void AskForPreVote(ReplicaId voter) => state.Outbox.Send(
        new RequestPreVote(state.Log.Last) { From = state.Self, To = voter, Term = state.Term },
        state.Disk.HardStateDurable);

    private void CampaignIfPreVoteWon()
    {
        if (state.Candidacy is { Won: true })
        {
            Campaign(transfer: false);
        }
    }

    private void LeadIfWon(VoteTally candidacy)
    {
        if (!candidacy.Won || !state.Disk.HardStateDurable)
        {
            return;
        }

        state.Role = ReplicaRole.Leader;
        state.SetLeader(state.Self);
        state.Candidacy = null;
        state.Leadership = new Leadership(state) { LeaderGapMilliseconds = candidacy.ShortestSilenceMilliseconds };
        state.Leadership.Append(EntryKind.Noop, default);
    }

    private bool MayLead => state.Members.MayLead(state.Self, state.Cursor.Commit);

    private IEnumerable<ReplicaId> OtherVoters()
    {
        var members = state.Members.Current;
        return members.Members.Where(member => member != state.Self && members.HasVoter(member));
    }
}
