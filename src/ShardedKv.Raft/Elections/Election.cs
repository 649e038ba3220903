using ShardedKv.Raft.Leading;

namespace ShardedKv.Raft.Elections;

/// <summary>Becoming a leader, and helping others to. Raft §5.2; pre-vote, thesis §9.6.</summary>
internal sealed class Election(ReplicaState state)
{
    private Term? _yieldedIn;

    /// <summary>As in <see cref="Replica.AvoidSplitVotes"/>.</summary>
    public bool AvoidsSplitVotes { get; set; }

    /// <summary>No leader was heard for an election timeout.</summary>
    /// <remarks>A learner elects nobody, but it forgets the leader as a voter does, so that it does not name a dead one.
    /// Where groups sleep, nobody may have anything to tell it, although it has restarted and lacks what it had not synced.
    /// So it asks for pre-votes, which wakes a sleeping leader.</remarks>
    public void TimedOut()
    {
        if (MayLead)
        {
            PreCampaign();
        }
        else if (!state.ProtectsLeader)
        {
            state.Follow(null);
            if (state.Options.QuiesceAfterTicks > 0
                && (state.Members.Current.HasMember(state.Self) || state.IsReadOnly(state.Self)))
            {
                AskForPreVotes();
            }
        }
    }

    /// <summary>Once a tick. A leader falls asleep without its read-only learners, so one that misses two heartbeats
    /// asks for the next. Otherwise it would time out and forget its leader again and again while it catches up.
    /// </summary>
    public void AskSilentLeader()
    {
        if (state.Options.QuiesceAfterTicks > 0 && state.Leader is not null && state.IsReadOnly(state.Self)
            && state.Contact.SilentTicks(state.Ticks) == (2 * state.Options.HeartbeatTicks) + 1)
        {
            state.Question.Begin();
        }
    }

    /// <summary>
    /// Asks whether a majority would vote, before the term rises: a replica that was away, or whose log is behind, deposes nobody
    /// by coming back. Nothing happens while this replica itself hears a leader, or has no vote.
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
        state.Clock.Restart();
        AskForPreVotes();
        CampaignIfWanted();
    }

    /// <param name="transfer">The leader has ordered it, so no pre-vote was made.</param>
    public void Campaign(bool transfer)
    {
        if (state.Role == ReplicaRole.Leader || !MayLead)
        {
            return;
        }

        state.SetHardState(new HardState(state.Term.Next(), state.Self));
        state.Role = ReplicaRole.Candidate;
        state.Follow(null);
        state.Candidacy = new VoteTally(state.Members.Current) { AskedTick = state.Ticks, IsOrdered = transfer };
        state.Clock.Restart();
        foreach (var voter in OtherVoters())
        {
            state.Outbox.AskVote(voter, state.Term, state.Log.Last, transfer);
        }
    }

    /// <summary>Once a tick: asks again who has not voted for this replica yet (Raft §5.1). What was asked while a voter's node was still coming is lost, and who has just
    /// heard a leader votes a moment later; without this either would cost another election timeout.</summary>
    public void Tick()
    {
        if (state.Candidacy is not { } candidacy || state.Ticks - candidacy.AskedTick < state.Options.HeartbeatTicks || state.Disk.AnyOutstanding)
        {
            return;
        }

        candidacy.AskedTick = state.Ticks;
        foreach (var voter in OtherVoters().Where(voter => !candidacy.HasVoteOf(voter)))
        {
            if (state.Role == ReplicaRole.Candidate)
            {
                state.Outbox.AskVote(voter, state.Term, state.Log.Last, candidacy.IsOrdered);
            }
            else
            {
                AskForPreVote(voter);
            }
        }
    }

    /// <summary>A request that must not even raise the term here (thesis §4.2.3).</summary>
    public bool Ignores(Message message) =>
        message is RequestPreVote or RequestVote { Transfer: false } && state.ProtectsLeader;

    public void Answer(RequestPreVote request)
    {
        var granted = !Ignores(request) && request.Term == state.Term && request.LastLog >= state.Log.Last;
        state.Outbox.Send(
            new PreVoteReply(granted) { From = state.Self, To = request.From, Term = state.Term }, state.Disk.HardStateDurable);
        if (granted && YieldsTo(request))
        {
            _yieldedIn = state.Term;
            state.BecomeFollower(leader: null);
        }
    }

    public void Answer(RequestVote request)
    {
        var granted = !Ignores(request) && Voting.Grants(state.HardState, state.Log.Last, request);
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

            state.Clock.Restart();
        }

        var silence = granted && state.Silence.IsReported ? state.Silence.Milliseconds : 0;
        var reply = new VoteReply(granted) { From = state.Self, To = request.From, Term = state.Term };
        state.Outbox.Send(reply with { SilenceMilliseconds = silence }, state.Disk.HardStateDurable);
    }

    /// <summary>An answer to an earlier round of the same term counts as well: it promises nothing, and the vote itself decides.</summary>
    public void Count(PreVoteReply reply)
    {
        if (state is { Role: ReplicaRole.PreCandidate, Candidacy: { } candidacy } && reply.Granted)
        {
            candidacy.Grant(reply.From);
            CampaignIfWanted();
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

    /// <summary>A candidate's own vote counts when it is durable, like any other.</summary>
    public void CountOwnVote()
    {
        if (state is { Role: ReplicaRole.Candidate, Candidacy: { } candidacy } && state.Disk.HardStateDurable)
        {
            candidacy.Grant(state.Self, state.Silence.Milliseconds);
            LeadIfWon(candidacy);
        }
    }

    /// <summary>Of two replicas whose requests for pre-votes cross, only one goes on. A replica yields once in a term,
    /// because a rival that can send but not receive would otherwise prevent every election. A learner asks only to
    /// find the leader, so it is no rival.</summary>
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
        new RequestPreVote(state.Log.Last) { From = state.Self, To = voter, Term = state.Term }, state.Disk.HardStateDurable);

    private void CampaignIfWanted()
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
        state.Follow(state.Self);
        state.Candidacy = null;
        state.Leadership = new Leadership(state) { Gap = candidacy.Silence };
        state.Leadership.Append(EntryKind.Noop, default);
    }

    private bool MayLead => state.Members.MayLead(state.Self, state.Cursor.Commit);

    private IEnumerable<ReplicaId> OtherVoters()
    {
        var members = state.Members.Current;
        return members.Members.Where(member => member != state.Self && members.HasVoter(member));
    }
}
