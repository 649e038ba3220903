using ShardedKv.Raft.Log;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Raft.Following;

/// <summary>
/// Handles the messages that a replica receives from its leader: entries (Raft §5.3), snapshots (§7), requests to
/// sleep, and replies to forwarded reads.
/// </summary>
internal sealed class Follower(ReplicaState state, SnapshotInstaller installing)
{
    public void HandleAppend(AppendEntries request)
    {
        if (request.Term < state.Term)
        {
            state.Outbox.RejectOldTerm(request, state);
            return;
        }

        RecordLeaderContact(request.From);
        var decision = Appending.Decide(state.Log, request);
        if (!decision.Accepted)
        {
            state.Outbox.Reject(request, decision.Conflict, state);
            return;
        }

        AppendNewEntries(request, decision.FirstNew);
        state.Cursor.CommitTo(LogIndex.Min(request.Commit, decision.Match));
        state.Outbox.Accept(request, decision.Match, state);
    }

    public void HandleInstallSnapshot(InstallSnapshot request)
    {
        if (request.Term < state.Term)
        {
            state.Outbox.RejectOldTerm(request, state);
            return;
        }

        RecordLeaderContact(request.From);
        installing.HandleOffer(request);
    }

    /// <summary>
    /// Handles the leader's request to sleep. The replica agrees if it has the leader's whole log on disk, and has no
    /// snapshot or forwarded read pending. Otherwise it replies as it would to a heartbeat.
    /// </summary>
    public void HandleQuiesce(Quiesce request)
    {
        if (request.Term < state.Term)
        {
            state.Outbox.RejectOldTerm(request, state);
            return;
        }

        RecordLeaderContact(request.From);
        if (state.Log.Last != request.Last || state.Disk.Persisted < request.Last.Index
            || installing.Pending is not null
            || state.Forwarded.Any)
        {
            state.Outbox.AcceptCommitted(request.From, state);
            return;
        }

        state.Cursor.CommitTo(request.Last.Index);
        state.Outbox.Send(
            new QuiesceAgreed(request.Attempt) { From = state.Self, To = request.From, Term = state.Term },
            state.Disk.HardStateDurable);
        state.Sleep.Begin();
    }

    /// <summary>Handles the current leader's reply that gives the read index for the forwarded reads.</summary>
    /// <remarks>
    /// The read index is committed. If the local entry at that index is of the current term, the log matches the
    /// leader's up to it (Raft §5.3). The replica can then advance its commit index, so the reads need not wait for the
    /// next append.
    /// </remarks>
    public void HandleReadIndexReply(ReadIndexReply reply)
    {
        if (state.Log.TermAt(reply.Index) == state.Term)
        {
            state.Cursor.CommitTo(reply.Index);
        }

        state.Forwarded.HandleReply(reply, state.Outbox.ReadStates);
    }

    private void RecordLeaderContact(ReplicaId leader)
    {
        Invariant.Holds(state.Role != ReplicaRole.Leader, "a term has one leader");
        if (state.Role != ReplicaRole.Follower)
        {
            state.BecomeFollower(leader);
        }

        Invariant.Holds(state.Leader is null || state.Leader == leader, "a term has one leader");
        state.SetLeader(leader);
        state.ElectionClock.Restart();
        state.Contact.Heard(state.Ticks);
        state.Silence.Reset();
        state.LeaderProbe.End();
    }

    private void AppendNewEntries(AppendEntries request, int firstNew)
    {
        if (firstNew == request.Entries.Length)
        {
            return;
        }

        var first = request.Entries[firstNew].Index;
        if (first <= state.Log.LastIndex)
        {
            state.TruncateFrom(first);
        }

        foreach (var entry in request.Entries.AsSpan()[firstNew..])
        {
            state.Append(entry);
        }
    }
}
