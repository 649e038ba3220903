using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Drivers;

/// <summary>An action that a replica asks its caller to perform. The caller performs effects in the order in which it
/// receives them. Applications cannot derive further effects.</summary>
internal abstract record DriverEffect
{
    private protected DriverEffect()
    {
    }
}

/// <summary>Append the event to the journal, and then call <see cref="RaftDriver.JournalWritten"/> or
/// <see cref="RaftDriver.JournalFailed"/>. Several writes may be in flight, and they must complete in order.</summary>
/// <param name="Sequence">The sequence number that the event must get in the journal.</param>
internal sealed record WriteJournal(ReplicaEvent Event, PersistToken Token, JournalSequence Sequence) : DriverEffect;

/// <summary>Delete the journal's events up to and including this one. The replica expects no answer, because the next
/// deletion covers one that failed or was lost in a crash. A partial deletion is allowed if the remaining events have
/// no gap.</summary>
internal sealed record DeleteJournal(JournalSequence UpTo) : DriverEffect;

/// <summary>Send the message to another replica. It may leave at once, because everything that it depends on is already
/// durable.</summary>
internal sealed record Send(Message Message) : DriverEffect;

/// <summary>Apply the committed entry to the store, and then call <see cref="RaftDriver.AppliedUpTo"/>.</summary>
/// <param name="Origins">The tag of each command in the entry's batch, in order, so that each proposer gets its reply.
/// Empty if the entry was not proposed here.</param>
internal sealed record Apply(Entry Entry, ImmutableArray<ProposalTag> Origins) : DriverEffect;

/// <summary>Serve these reads from the store as it is now or later. The results are then linearizable, or as fresh as
/// each read requires.</summary>
internal sealed record ServeReads(ImmutableArray<ReadTag> Tags) : DriverEffect;

/// <summary>Read the values from the store as it is now or later, and return them only if
/// <see cref="RaftDriver.HoldsLease"/> is true afterwards. Otherwise submit the reads again with new tags, because
/// this effect is the only answer that these tags get.</summary>
/// <param name="Term">The term to pass to <see cref="RaftDriver.HoldsLease"/>.</param>
internal sealed record ServeLeaseReads(ImmutableArray<ReadTag> Tags, Term Term) : DriverEffect;

/// <summary>Refuse these proposals. They get no other answer.</summary>
/// <param name="LeaderHint">Another replica that is believed to lead, or null if none is known.</param>
internal sealed record RefuseProposals(ImmutableArray<ProposalTag> Tags, RefusalKind Kind, ReplicaId? LeaderHint)
    : DriverEffect;

/// <summary>Refuse these reads. They get no other answer, and are always safe to retry.</summary>
/// <param name="LeaderHint">Another replica that is believed to lead, or null if none is known.</param>
internal sealed record RefuseReads(ImmutableArray<ReadTag> Tags, RefusalKind Kind, ReplicaId? LeaderHint)
    : DriverEffect;

/// <summary>The only answer to a call of <see cref="RaftDriver.ChangeMembers"/>.</summary>
internal sealed record AnswerMembership(MembershipTag Tag, MembershipAnswer Answer) : DriverEffect;

/// <summary>The only answer to a call of <see cref="RaftDriver.TransferLeadership"/>.</summary>
internal sealed record AnswerTransfer(TransferTag Tag, TransferAnswer Answer) : DriverEffect;

/// <summary>Reports that the replica's role, term or known leader has changed.</summary>
internal sealed record LeadershipChanged(ReplicaStatus Status) : DriverEffect;

/// <summary>The last effect: the replica has stopped, and this instance cannot be restarted. Drop the snapshots that it
/// has made or is fetching.</summary>
internal sealed record Stop(string Reason) : DriverEffect;
