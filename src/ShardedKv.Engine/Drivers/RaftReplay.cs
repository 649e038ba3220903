using ShardedKv.Core.Life;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Drivers;

/// <summary>Replays a replica's journal at startup, and creates the <see cref="RaftDriver"/> that continues from
/// it.</summary>
/// <remarks>Call <see cref="Add"/> for each event in order, and then <see cref="Finish"/>. Everything that is read
/// counts as durable, because the journal and the store sync their files when they are opened.</remarks>
/// <param name="initial">The membership that the group was founded with. It is in force while neither the log nor the
/// store holds a change. It must be the same at all replicas, including those added later. Given the current members
/// instead, a replica that has not seen the changes could be elected by a separate majority.</param>
internal sealed class RaftReplay(ReplicaId self, Membership initial)
{
    private readonly RecoveredLog log = new(initial);
    private readonly JournalExtent extent = new();
    private HardState hardState = HardState.Fresh;
    private JournalSequence? deletable;

    /// <summary>The sequence number of the last event that was added, or zero before the first.</summary>
    public JournalSequence Newest => extent.Newest;

    /// <param name="sequence">The event's sequence number. The first may be any positive number, because older events
    /// may have been deleted. Each further one must be higher by one.</param>
    /// <exception cref="ReplayException">The event contradicts earlier ones, so the journal is damaged.</exception>
    public void Add(JournalSequence sequence, ReplicaEvent replicaEvent)
    {
        if (extent.Newest == JournalSequence.Zero)
        {
            Check(sequence.Value >= 1, $"its first event is {sequence}");
            if (sequence.Value > 1)
            {
                log.MarkFrontDeleted();
            }
        }
        else
        {
            Check(sequence == extent.Newest.Next(), $"event {extent.Newest} is followed by event {sequence}");
        }

        var next = replicaEvent.HardState;
        Check(next.Term >= hardState.Term, "the term decreases");
        Check(
            next.Term > hardState.Term || hardState.VotedFor is null || hardState.VotedFor == next.VotedFor,
            "a vote is changed within its term");
        hardState = next;
        log.Add(replicaEvent);

        // A crash may have prevented this deletion, so the replica repeats it when it starts.
        deletable = extent.Add(sequence, replicaEvent) ?? deletable;
    }

    /// <summary>Creates the replica. Call it once, after the last event. If the log does not contain the store's
    /// position, the replica first journals a reset of the log to that position, and takes no part in its group until
    /// the reset is durable.</summary>
    /// <exception cref="ReplayException">Events are missing from the front of the journal, or the store is before the
    /// start of the log, or the store and the log disagree about the membership.</exception>
    public RaftDriver Finish(StoreState store, ReplicaOptions options, ulong seed, DriverOptions? driverOptions = null)
    {
        Invariant.Holds(options.Self == self, "a replica recovers its own journal");
        log.CheckNoGap();
        var applied = store.Applied;
        if (applied.Index < log.Start.Index)
        {
            throw new ReplayException($"The store is at {applied}, before the start of the log, {log.Start}.")
            {
                StoreIsBehind = true,
            };
        }

        ReplicaEvent? reset = null;
        if (log.Contains(applied))
        {
            Check(
                store.Membership is null || store.Membership == log.MembershipAt(applied.Index),
                $"at {applied} the store has the members {store.Membership}, "
                + $"but the log has {log.MembershipAt(applied.Index)}");
        }
        else
        {
            // A store without a membership has applied no change, so the initial members are in force.
            log.Reset(applied, store.Membership ?? initial);

            // The votes of the lost terms are lost too. To avoid a second vote at least in the store's term, record a
            // vote for this replica itself, which helps no other candidate.
            if (hardState.Term < applied.Term)
            {
                hardState = new HardState(applied.Term, self);
            }

            reset = new ReplicaEvent(hardState, [], new LogReset(applied, log.StartMembership));
        }

        var state = new RecoveredState(hardState, log.Start, log.Entries, applied.Index, log.StartMembership);
        var replica = new Replica(options, state, seed);
        return new RaftDriver(
            new ReplicaComponents(replica, options, state, extent, driverOptions ?? new DriverOptions()),
            reset, deletable);
    }

    private static void Check(bool condition, string fault)
    {
        if (!condition)
        {
            throw new ReplayException($"The journal is inconsistent: {fault}.");
        }
    }
}
