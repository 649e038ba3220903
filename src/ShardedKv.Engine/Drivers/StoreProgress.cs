using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Tracks how far the store has followed the log. <see cref="Durable"/> never exceeds <see cref="Applied"/>,
/// which never exceeds <see cref="HandedOut"/>, and none of them decreases.</summary>
internal sealed class StoreProgress(LogIndex applied)
{
    /// <summary>The last index that was handed to the caller to be applied.</summary>
    public LogIndex HandedOut { get; private set; } = applied;

    /// <summary>The last index that the caller has reported as applied.</summary>
    public LogIndex Applied { get; private set; } = applied;

    /// <summary>The last index that is reported both as applied and as durable in the store.</summary>
    public LogIndex Durable => LogIndex.Min(durable, Applied);

    // This can be ahead of Applied, because the store may report before the applier does.
    private LogIndex durable;

    public void HandOut(LogIndex index) => HandedOut = index;

    public void AppliedUpTo(LogIndex index)
    {
        Invariant.Holds(index <= HandedOut, "only what was handed out is applied");
        Applied = LogIndex.Max(Applied, index);
    }

    public void DurableUpTo(LogIndex index) => durable = LogIndex.Max(durable, index);

    /// <summary>Records that a snapshot at this index has durably replaced the store.</summary>
    public void JumpTo(LogIndex index)
    {
        Invariant.Holds(
            Applied == HandedOut && index > HandedOut,
            "a store is swapped for one ahead of it, when nothing is being applied");
        (HandedOut, Applied, durable) = (index, index, LogIndex.Max(durable, index));
    }
}
