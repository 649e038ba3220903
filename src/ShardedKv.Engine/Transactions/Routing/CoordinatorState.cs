using System.Collections.Immutable;

namespace ShardedKv.Engine.Transactions;

/// <summary>What a <see cref="TransactionCoordinator"/> waits for until its transaction is decided. From then on,
/// <see cref="TwoPhaseCommit"/> takes the replies. Parts are named by their places in the order of the shards.
/// </summary>
internal abstract record CoordinatorState
{
    private CoordinatorState()
    {
    }

    /// <summary>No step has been sent yet.</summary>
    internal sealed record NotBegun : CoordinatorState;

    /// <summary>One of the <see cref="LockingPlan.Gates"/> is being prepared, and may wait for locks. After the last
    /// one, <see cref="PreparingInParallel"/> follows for the other parts.</summary>
    /// <param name="Prepared">The gates that hold locks.</param>
    internal sealed record PreparingGates(ImmutableSortedSet<int> Prepared) : CoordinatorState;

    /// <summary>All participants have been asked at once. <see cref="Deciding"/> follows if all of them prepare their
    /// parts, and <see cref="Releasing"/> if one finds a key locked.</summary>
    /// <remarks>Waiting for a lock out of the shards' order could deadlock, so none of these prepares waits. Waiting
    /// and its protection from starvation thus stay in one place, and shards need no new rule, as wound-wait would.
    /// </remarks>
    /// <param name="Unanswered">The step that claims the transaction's id has the place after the prepares.</param>
    /// <param name="Prepared">The parts that hold locks.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the attempt will be aborted.</param>
    internal sealed record PreparingInParallel(
        ImmutableSortedSet<int> Unanswered, ImmutableSortedSet<int> Prepared, bool IsLockLost = false)
        : CoordinatorState
    {
        /// <summary>If it is set, the last shard has been asked too, and <see cref="CommittingInParallel"/> follows if
        /// every part is prepared.</summary>
        public ParallelCommit? Commit { get; init; }
    }

    /// <summary>Every shard has been asked to commit. If all of them have promised not to,
    /// <see cref="Releasing"/> follows.</summary>
    internal sealed record CommittingInParallel(ParallelCommit Commit) : CoordinatorState;

    /// <summary>The parts of a parallel attempt are being unlocked. The next attempt follows only after
    /// that, because it would otherwise wait for the locks of the old one. A transaction that gives way ends
    /// then.</summary>
    /// <param name="Locked">The parts whose release has not been answered.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so <see cref="Deciding"/> follows.</param>
    internal sealed record Releasing(ImmutableSortedSet<int> Locked, bool IsLockLost) : CoordinatorState;

    /// <summary>One participant is preparing its part, and may wait for locks. After the last participant,
    /// <see cref="Deciding"/> follows, or <see cref="AwaitingClaim"/> if the claim is still unanswered.</summary>
    /// <param name="Prepared">How many parts hold locks, which is also the place of the part that was asked.</param>
    /// <param name="IsClaiming">The step that claims the transaction's id is unanswered too.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the attempt will be aborted.</param>
    internal sealed record PreparingInOrder(int Prepared, bool IsClaiming, bool IsLockLost) : CoordinatorState;

    /// <summary>Only the step that claims the transaction's id is unanswered. <see cref="Deciding"/> follows.</summary>
    /// <param name="Prepared">How many parts hold locks.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the attempt will be aborted.</param>
    internal sealed record AwaitingClaim(int Prepared, bool IsLockLost) : CoordinatorState;

    /// <summary>The deciding shard has been asked. If a participant has had the attempt aborted meanwhile,
    /// <see cref="PreparingInOrder"/> follows. If the id is in use, <see cref="RetryingAsLegacy"/> does.</summary>
    /// <param name="Prepared">How many parts hold locks.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so the request was to abort.</param>
    internal sealed record Deciding(int Prepared, bool IsLockLost) : CoordinatorState;

    /// <summary>The transaction may be a retry from before the cluster's feature level rose, so the coordinator of the
    /// lower level takes all further replies.</summary>
    internal sealed record RetryingAsLegacy(LegacyTransactionCoordinator Legacy) : CoordinatorState;
}
