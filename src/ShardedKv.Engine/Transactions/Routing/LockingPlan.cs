using System.Collections.Immutable;
using ShardedKv.Engine.Network;

namespace ShardedKv.Engine.Transactions;

/// <summary>Decides at which parts an attempt waits for locks, and how much time that needs.</summary>
/// <remarks>These parts are called gates. An attempt prepares its gates in shard order, and then all other parts at
/// once without waiting. It holds only earlier shards whenever it waits, so transactions cannot deadlock. The first
/// attempt has no gates, and takes one round. In the second, all parts are gates if there are few. Locking many in
/// order could outlast the deadline, so such a transaction first waits only at its first part, where similar ones queue
/// up, and where it has found keys locked. After three failed attempts every part is a gate, so it cannot starve.
/// </remarks>
/// <param name="timeAllowed">The time until the transaction's deadline.</param>
internal sealed class LockingPlan(LinkMap links, TimeSpan timeAllowed)
{
    /// <summary>A prepare travels to the leader and back, and may wait for another entry's commit before its own.
    /// </summary>
    private const int StepRoundTrips = 3;

    /// <summary>The shards' default recovery timeout covers this many sequential steps.</summary>
    private const int UsualSteps = 4;

    /// <summary>The most gates that the first failure adds. If one other transaction holds many parts, waiting for a
    /// few of them is as good as waiting for all.</summary>
    private const int FirstGatesMax = 4;

    /// <summary>So many parts are locked in order after one failure. Each further one would cost the transaction its
    /// place in the queue for a contended key.</summary>
    private const int FewPartsMax = 8;

    private static readonly TimeSpan NearStep = TimeSpan.FromMilliseconds(10);

    private int _failures;

    /// <summary>The indexes of the parts at which the next attempt waits for locks.</summary>
    public ImmutableSortedSet<int> Gates { get; private set; } = [];

    /// <summary>Returns the ID for the next attempt. It tells the shards how much extra time to allow.</summary>
    public Guid AttemptId(Guid unique)
    {
        var extra = (Gates.Count + 1 - UsualSteps) * links.Fit(NearStep, StepRoundTrips);
        return ExtendedAttemptId.IdFor(unique, extra < timeAllowed ? extra : timeAllowed);
    }

    /// <summary>Adds gates after an attempt that has prepared only some of its parts.</summary>
    /// <param name="participants">The number of parts that the next attempt must prepare.</param>
    public void AddGates(int participants, IEnumerable<int> prepared)
    {
        var all = Enumerable.Range(0, participants);
        Gates = Gates.Union(all.Take(1)).Union(++_failures switch
        {
            _ when participants <= FewPartsMax => all,
            1 => all.Except(prepared).Take(FirstGatesMax),
            2 => all.Except(prepared),
            _ => all,
        });
    }
}
