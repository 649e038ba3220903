using System.Collections.Immutable;

namespace ShardedKv.Engine.Transactions;

/// <summary>Says what a <see cref="TransactionCoordinator"/> is waiting for until its transaction is decided. After the
/// decision, <see cref="TwoPhaseCommit"/> handles the replies. Parts are identified by their indexes in shard
/// order.</summary>
internal abstract record CoordinatorState
{
    private CoordinatorState()
    {
    }

    /// <summary>No step has been sent yet.</summary>
    internal sealed record NotBegun : CoordinatorState;

    /// <summary>One of the <see cref="LockingPlan.Gates"/> is being prepared, and may wait for locks. After the last
    /// gate, <see cref="PreparingInParallel"/> follows for the other parts.</summary>
    /// <param name="Prepared">The indexes of the gates that hold locks.</param>
    internal sealed record PreparingGates(ImmutableSortedSet<int> Prepared) : CoordinatorState;

    /// <summary>All participants have been asked to prepare at once. <see cref="Deciding"/> follows if all of them
    /// succeed, and <see cref="Releasing"/> if one finds a key locked.</summary>
    /// <remarks>Waiting for a lock out of shard order could deadlock, so none of these prepares waits. Only ordered
    /// prepares wait and need protection from starvation, and shards need no extra rule such as wound-wait.</remarks>
    /// <param name="Unanswered">The indexes of the steps without a reply. The step that claims the request ID has the
    /// index after the prepares.</param>
    /// <param name="Prepared">The indexes of the parts that hold locks.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the attempt will be aborted.</param>
    internal sealed record PreparingInParallel(
        ImmutableSortedSet<int> Unanswered, ImmutableSortedSet<int> Prepared, bool IsLockLost = false)
        : CoordinatorState
    {
        /// <summary>The parallel commit, if this attempt is one. The last shard has then been asked to prepare too, and
        /// <see cref="CommittingInParallel"/> follows if every part is prepared.</summary>
        public ParallelCommit? Commit { get; init; }
    }

    /// <summary>Every shard has been asked to commit. If all of them have promised not to,
    /// <see cref="Releasing"/> follows.</summary>
    internal sealed record CommittingInParallel(ParallelCommit Commit) : CoordinatorState;

    /// <summary>The parts of a parallel attempt are being unlocked. The next attempt begins only afterwards, because it
    /// would otherwise wait for the locks of this one. A transaction with <c>GivesWay</c> ends with a conflict
    /// instead.</summary>
    /// <param name="Locked">The parts whose release has not been answered.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so <see cref="Deciding"/> follows.</param>
    internal sealed record Releasing(ImmutableSortedSet<int> Locked, bool IsLockLost) : CoordinatorState;

    /// <summary>One participant is preparing its part, and may wait for locks. After the last participant,
    /// <see cref="Deciding"/> follows, or <see cref="AwaitingClaim"/> if the claim is still unanswered.</summary>
    /// <param name="Prepared">How many parts hold locks, which is also the index of the part that is being
    /// prepared.</param>
    /// <param name="IsClaiming">The step that claims the transaction's id is unanswered too.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the attempt will be aborted.</param>
    internal sealed record PreparingInOrder(int Prepared, bool IsClaiming, bool IsLockLost) : CoordinatorState;

    /// <summary>Only the step that claims the transaction's id is unanswered. <see cref="Deciding"/> follows.</summary>
    /// <param name="Prepared">How many parts hold locks.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the attempt will be aborted.</param>
    internal sealed record AwaitingClaim(int Prepared, bool IsLockLost) : CoordinatorState;

    /// <summary>All parts hold their locks, and the groups check the transaction's lookups. <see cref="Deciding"/>
    /// follows.</summary>
    internal sealed record Checking(ReadChecks Round) : CoordinatorState;

    /// <summary>The commit has been sent to the deciding shard. If the attempt was aborted meanwhile at a participant's
    /// request, a new attempt follows.</summary>
    /// <param name="Prepared">How many parts hold locks.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the commit step asks for an abort.</param>
    internal sealed record Deciding(int Prepared, bool IsLockLost) : CoordinatorState;
}
