using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Persistence;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Raft;

/// <summary>
/// Collects the messages and read results that a replica has produced since the last <see cref="Ready"/>.
/// </summary>
/// <remarks>
/// A message that reports this replica's term, vote or log must not leave before that state is durable, so such
/// messages are held back until the write completes.
/// </remarks>
internal sealed class MessageOutbox(ReplicaId self)
{
    private readonly List<Message> _afterPersist = [];

    /// <summary>
    /// The messages that need not wait for a write. These include all of a leader's messages, because its term was
    /// durable before it was elected.
    /// </summary>
    public List<Message> SendNow { get; } = [];

    public List<ReadState> ReadStates { get; } = [];

    public List<ReadToken> FailedReads { get; } = [];

    public bool SnapshotWanted { get; set; }

    public bool HasReady(PersistTracker disk) =>
        SendNow.Count > 0 || ReadStates.Count > 0 || FailedReads.Count > 0 || SnapshotWanted
        || (_afterPersist.Count > 0 && !disk.AnyOutstanding);

    /// <summary>Queues a message, either for sending at once or for sending after the pending writes.</summary>
    /// <param name="durable">Whether everything that the message reports about this replica is already on disk.</param>
    public void Send(Message message, bool durable) => (durable ? SendNow : _afterPersist).Add(message);

    public void AskVote(ReplicaId voter, Term term, LogPosition lastLog, bool transfer) =>
        _afterPersist.Add(new RequestVote(lastLog) { From = self, To = voter, Term = term, Transfer = transfer });

    /// <remarks>
    /// The reply to a heartbeat acknowledges nothing new, so it does not wait for the disk. Reads, which depend on such
    /// replies, therefore do not wait either.
    /// </remarks>
    public void Accept(AppendEntries request, LogIndex match, ReplicaState state) =>
        Accept(request.From, match, request.ReadRound, state);

    /// <summary>
    /// Acknowledges the log up to the local commit index. That is valid as a reply to any request, because every
    /// current or future leader has all committed entries.
    /// </summary>
    public void AcceptCommitted(ReplicaId leader, ReplicaState state) => Accept(leader, state.Cursor.Commit, 0, state);

    public void Reject(AppendEntries request, LogPosition conflict, ReplicaState state) => Send(
        new AppendRejected(request.Previous.Index, conflict, request.ReadRound) { From = self, To = request.From, Term = request.Term },
        state.Disk.HardStateDurable);

    /// <summary>
    /// Rejects a request from an older term. The reply carries only the current term, which tells the sender that it
    /// was deposed. It echoes neither round nor index, because a sender that has since become leader of the current
    /// term would mistake them for current ones.
    /// </summary>
    public void RejectOldTerm(Message request, ReplicaState state) => Send(
        new AppendRejected(LogIndex.Zero, LogPosition.Zero, ReadRound: 0) { From = self, To = request.From, Term = state.Term },
        state.Disk.HardStateDurable);

    public void RefuseSnapshot(ReplicaId leader, SnapshotId id, ReplicaState state) => Send(
        new SnapshotRefused(id) { From = self, To = leader, Term = state.Term }, state.Disk.HardStateDurable);

    /// <summary>
    /// Moves everything that was collected into a <see cref="Ready"/>, together with the next write if one is due.
    /// </summary>
    public Ready TakeReady(ReplicaState state, ImmutableArray<Entry> committed, SnapshotReference? snapshot)
    {
        var disk = state.Disk;
        var hardState = disk.HardStateChanged ? state.HardState : null;
        var logStart = disk.LogStartChanged
            ? new LogStart(state.Log.Start, state.Members.At(state.Log.Start.Index))
            : null;
        var entries = state.Log.Slice(disk.FirstUnissued, state.Log.LastIndex);
        var writes = hardState is not null || logStart is not null || !entries.IsEmpty;
        var wanted = SnapshotWanted;
        SnapshotWanted = false;
        return new Ready
        {
            HardState = hardState,
            LogStart = logStart,
            Entries = entries,
            Snapshot = snapshot,
            SnapshotWanted = wanted,
            SendNow = Drain(SendNow),

            // If a write is outstanding and this Ready has no new one, the held messages stay here until the
            // outstanding writes complete.
            SendAfterPersist = writes || !disk.AnyOutstanding ? Drain(_afterPersist) : [],
            Committed = committed,
            ReadStates = Drain(ReadStates),
            FailedReads = Drain(FailedReads),
            NeedsPersist = writes,
            Token = writes ? disk.Issue(state.Log.LastIndex) : default,
        };
    }

    private void Accept(ReplicaId leader, LogIndex match, long readRound, ReplicaState state) => Send(
        new AppendAccepted(match, readRound) { From = self, To = leader, Term = state.Term },
        state.Disk.HardStateDurable && match <= state.Disk.Persisted);

    private static ImmutableArray<T> Drain<T>(List<T> list)
    {
        if (list.Count == 0)
        {
            return [];
        }

        var drained = ImmutableCollectionsMarshal.AsImmutableArray(list.ToArray());
        list.Clear();
        return drained;
    }
}
