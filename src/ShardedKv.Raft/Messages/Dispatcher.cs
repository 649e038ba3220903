using ShardedKv.Raft.Elections;
using ShardedKv.Raft.Following;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Raft.Messages;

/// <summary>
/// Applies the rules that hold for every incoming message, such as adopting a newer term (Raft §5.1), and then passes
/// the message to the component that handles it.
/// </summary>
internal sealed class Dispatcher(ReplicaState state, Election election, Follower follower)
{
    public void Step(Message message)
    {
        Invariant.Holds(message.To == state.Self, "a message reaches the replica that it names");
        CheckMemberships(message);
        if (Wakes(message))
        {
            Wake(message);
        }

        if (message.Term > state.Term && !election.IgnoresVoteRequest(message))
        {
            state.SetHardState(new HardState(message.Term, null));
            state.BecomeFollower(leader: null);
        }

        switch (message)
        {
            case RequestPreVote request:
                election.Answer(request);
                break;
            case RequestVote request:
                election.Answer(request);
                break;
            case AppendEntries request:
                follower.HandleAppend(request);
                break;
            case InstallSnapshot request:
                follower.HandleInstallSnapshot(request);
                break;
            case Quiesce request:
                follower.HandleQuiesce(request);
                break;
            default:
                // Replies, read requests and TimeoutNow are valid only in the term in which they were sent.
                if (message.Term == state.Term)
                {
                    StepOfThisTerm(message);
                }

                break;
        }
    }

    private void StepOfThisTerm(Message message)
    {
        switch (message)
        {
            case PreVoteReply reply:
                election.Count(reply);
                break;
            case VoteReply reply:
                election.Count(reply);
                break;
            case TimeoutNow:
                election.Campaign(transfer: true);
                break;
            case AppendReply reply:
                state.Leadership?.HandleReply(reply);
                break;
            case SnapshotRefused reply:
                state.Leadership?.HandleReply(reply);
                break;
            case QuiesceAgreed reply:
                state.Leadership?.HandleReply(reply);
                break;
            case RequestReadIndex request:
                state.Leadership?.HandleReadIndexRequest(request);
                break;
            case ReadIndexReply reply:
                follower.HandleReadIndexReply(reply);
                break;
            default:
                throw new InvariantException("every type of message is handled");
        }
    }

    /// <summary>
    /// Whether the message wakes a sleeping replica. Replies do not, unless they have a newer term, because a group
    /// that has just fallen asleep still receives late ones.
    /// </summary>
    private bool Wakes(Message message) =>
        message.Term > state.Term
        || message is not (AppendReply or VoteReply or PreVoteReply or SnapshotRefused or QuiesceAgreed
            or ReadIndexReply);

    private void Wake(Message message)
    {
        if (message is RequestPreVote && message.Term <= state.Term && state.IsReadOnly(message.From))
        {
            // A read-only learner only looks for its leader, which can serve it while the group sleeps.
            if (state.Sleep.IsAsleep && state.Leadership?.Followers.Find(message.From) is { } learner)
            {
                learner.HeartbeatDue = true;
            }
        }
        else if (message is RequestPreVote && state is { Sleep.IsAsleep: true, Leadership: { } leadership })
        {
            leadership.HandleLeaderProbe();
        }
        else
        {
            state.Wake(suspects: false);
        }
    }

    /// <summary>
    /// Decodes the message's memberships before any state changes, so that an unreadable one cannot leave the message
    /// half applied.
    /// </summary>
    private static void CheckMemberships(Message message)
    {
        if (message is not AppendEntries append)
        {
            return;
        }

        foreach (var entry in append.Entries)
        {
            if (entry.Kind == EntryKind.Membership)
            {
                MembershipCodec.Decode(entry.Payload);
            }
        }
    }
}
