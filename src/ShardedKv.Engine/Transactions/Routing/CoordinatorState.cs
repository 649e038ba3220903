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

    /// <summary>A round of prepares is under way. If all succeed, the next round or <see cref="Deciding"/> follows, and
    /// otherwise <see cref="Releasing"/>.</summary>
    /// <param name="Unanswered">The indexes of the steps without a reply. The step that claims the request ID has the
    /// index after the prepares.</param>
    /// <param name="Prepared">The indexes of the parts that hold locks.</param>
    /// <param name="Waits">Whether the round waits for locks. It then has one part, which comes after all that are
    /// prepared.</param>
    internal sealed record Preparing(ImmutableSortedSet<int> Unanswered, ImmutableSortedSet<int> Prepared, bool Waits)
        : CoordinatorState
    {
        /// <summary>Whether a part of this round has not been prepared.</summary>
        public bool HasFailed { get; init; }

        /// <summary>A shard has refused the fencing token, so the attempt will be aborted.</summary>
        public bool IsLockLost { get; init; }
    }

    /// <summary>Every shard has been asked to commit. If all of them have promised not to,
    /// <see cref="Releasing"/> follows.</summary>
    internal sealed record CommittingInParallel : CoordinatorState;

    /// <summary>The parts of a failed attempt are being unlocked. The next attempt begins only afterwards, because it
    /// would otherwise wait for the locks of this one. A transaction with <c>EndsAtConflict</c> may end with a conflict
    /// instead.</summary>
    /// <param name="Locked">The parts whose release has not been answered.</param>
    /// <param name="IsLockLost">A shard has refused the fencing token, so <see cref="Deciding"/> follows.</param>
    internal sealed record Releasing(ImmutableSortedSet<int> Locked, bool IsLockLost) : CoordinatorState;

    /// <summary>All parts hold their locks, and the groups check the transaction's lookups. <see cref="Deciding"/>
    /// follows.</summary>
    internal sealed record Checking(ReadChecks Round) : CoordinatorState;

    /// <summary>The commit has been sent to the deciding shard. If the attempt was aborted meanwhile at a participant's
    /// request, a new attempt follows.</summary>
    /// <param name="Prepared">How many parts hold locks.</param>
    internal sealed record Deciding(int Prepared) : CoordinatorState;
}
