using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Operations;

/// <summary>A read-only node that takes part in a recovery, and how far behind the lost nodes it was.</summary>
/// <remarks>Only the lost nodes know what they acknowledged last, so more may be missing than this says.</remarks>
public sealed record ReadOnlySurvivor
{
    /// <summary>The node's name.</summary>
    public NodeName Node { get; init; }

    /// <summary>The recovery makes it a voter for good, because no voter survives.</summary>
    public bool BecomesVoter { get; init; }

    /// <summary>
    /// When it last heard from one of the lost voters, by its own clock. It lacks everything that they acknowledged
    /// later. Null if it has no record of them.
    /// </summary>
    public DateTimeOffset? LastContact { get; init; }

    /// <summary>
    /// When it last had everything that its leaders had reported as committed, by its own clock. If this is well before
    /// <see cref="LastContact"/>, it was lagging by up to that much. Null if it has no record of such a time.
    /// </summary>
    public DateTimeOffset? LastCaughtUp { get; init; }

    /// <summary>
    /// The committed log entries that it is known to lack, in all data groups. One entry can hold many writes. This is
    /// a lower bound, and a node that restarts forgets which entries it has heard of.
    /// </summary>
    public long MissingEntries { get; init; }
}
