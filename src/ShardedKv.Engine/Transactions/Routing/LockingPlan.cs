using System.Collections.Immutable;
using ShardedKv.Engine.Network;

namespace ShardedKv.Engine.Transactions;

/// <summary>Decides which parts of a transaction are locked one after another, and how much time that needs.</summary>
/// <remarks>Locking many distant shards in order would outlast the default deadline. Such a transaction waits in order
/// only at its gates: its first part, where its like queue up, and the parts that it has found locked. It then tries
/// the others at once, without waiting. This cannot deadlock, because it holds only earlier shards whenever it waits.
/// After three failed tries every part is a gate, so it cannot starve either.</remarks>
/// <param name="participants">The number of parts that are prepared.</param>
/// <param name="timeAllowed">Until the transaction's deadline.</param>
internal sealed class LockingPlan(int participants, LinkMap links, TimeSpan timeAllowed)
{
    /// <summary>A prepare travels to the leader and back, and may wait for another entry's commit before its own.
    /// </summary>
    private const int StepRoundTrips = 3;

    /// <summary>The usual patience of the shards covers so many steps.</summary>
    private const int UsualSteps = 4;

    /// <summary>If one rival holds many parts, waiting for a few of them waits for all.</summary>
    private const int FirstGatesMax = 4;

    private static readonly TimeSpan NearStep = TimeSpan.FromMilliseconds(10);

    /// <summary>Half of the default deadline.</summary>
    private static readonly TimeSpan InOrderMax = TimeSpan.FromSeconds(5);

    private readonly TimeSpan step = links.Fit(NearStep, StepRoundTrips);
    private int failures;

    public bool UsesGates => participants * step > InOrderMax;

    /// <summary>The places of the parts at which the next attempt waits, if it <see cref="UsesGates"/>.</summary>
    public ImmutableSortedSet<int> Gates { get; private set; } = [0];

    /// <summary>The id of an attempt that takes so many steps in a row before its commit.</summary>
    public Guid AttemptId(Guid unique, int steps)
    {
        var extra = (steps - UsualSteps) * step;
        return PatientAttempt.IdFor(unique, extra < timeAllowed ? extra : timeAllowed);
    }

    /// <summary>An attempt has found the keys of its other parts locked.</summary>
    public void PreparedOnly(ImmutableSortedSet<int> prepared)
    {
        var all = Enumerable.Range(0, participants);
        Gates = Gates.Union(++failures switch
        {
            1 => all.Except(prepared).Take(FirstGatesMax),
            2 => all.Except(prepared),
            _ => all,
        });
    }
}
