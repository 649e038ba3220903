using System.Collections.Immutable;
using ShardedKv.Engine.Network;

namespace ShardedKv.Engine.Transactions;

/// <summary>Decides which parts of a transaction are locked one after another, and how much time that needs.</summary>
/// <remarks>Locking many distant shards in order would outlast the default deadline. Such a transaction waits for locks
/// only at some parts, called gates: its first part, where similar transactions queue up, and the parts that earlier
/// attempts found locked. It prepares the gates in order, and then all other parts at once without waiting. This cannot
/// deadlock, because it holds only earlier shards whenever it waits. After three failed attempts every part is a gate,
/// so it cannot starve either.</remarks>
/// <param name="participants">The number of parts that must be prepared.</param>
/// <param name="timeAllowed">The time until the transaction's deadline.</param>
internal sealed class LockingPlan(int participants, LinkMap links, TimeSpan timeAllowed)
{
    /// <summary>A prepare travels to the leader and back, and may wait for another entry's commit before its own.
    /// </summary>
    private const int StepRoundTrips = 3;

    /// <summary>The shards' default recovery timeout covers this many sequential steps.</summary>
    private const int UsualSteps = 4;

    /// <summary>The most gates that the first failure adds. If one other transaction holds many parts, waiting for a
    /// few of them is as good as waiting for all.</summary>
    private const int FirstGatesMax = 4;

    private static readonly TimeSpan NearStep = TimeSpan.FromMilliseconds(10);

    /// <summary>Gates are used if locking in order would take longer than this, which is half of the default
    /// deadline.</summary>
    private static readonly TimeSpan InOrderMax = TimeSpan.FromSeconds(5);

    private readonly TimeSpan step = links.Fit(NearStep, StepRoundTrips);
    private int failures;

    public bool UsesGates => participants * step > InOrderMax;

    /// <summary>The indexes of the parts at which the next attempt waits for locks, if <see cref="UsesGates"/> is
    /// true.</summary>
    public ImmutableSortedSet<int> Gates { get; private set; } = [0];

    /// <summary>Returns the ID for an attempt with this many sequential steps before its commit. The ID tells the
    /// shards how much extra time to allow.</summary>
    public Guid AttemptId(Guid unique, int steps)
    {
        var extra = (steps - UsualSteps) * step;
        return ExtendedAttemptId.IdFor(unique, extra < timeAllowed ? extra : timeAllowed);
    }

    /// <summary>Adds gates after an attempt has prepared only these parts, and has found the others locked.</summary>
    public void AddGates(ImmutableSortedSet<int> prepared)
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
