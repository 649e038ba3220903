using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Decides which process a peer accepts when two claim the same node name. The process that holds the name keeps it.
/// The class is not thread-safe.
/// </summary>
/// <remarks>
/// Only time tells a restarted node, at the same or another address, from a duplicate: after a restart, the first
/// process is silent. The data directory cannot tell them apart, because a copy has the same contents.
/// </remarks>
/// <param name="proof">Both processes count as running only if the holder is still heard this long after the second
/// one's first hello. Messages that a process sent before it exited may arrive late.</param>
internal sealed class NameClaims(TimeSpan proof)
{
    private (NameClaim Claim, MonotonicTime Since)? second;

    /// <summary>The process that holds the name, or null if the name is free.</summary>
    public NameClaim? Holder { get; private set; }

    /// <summary>Decides about a process that has sent a hello under this name.</summary>
    /// <param name="isKnown">True if the holder is the node that the cluster knows, so any other process must wait
    /// until the holder is lost. If false, the new process takes the name at once.</param>
    /// <param name="heardAt">The time of the holder's last message.</param>
    public NameClaimResult Evaluate(NameClaim claim, bool isKnown, MonotonicTime heardAt, MonotonicTime now)
    {
        if (Holder is null || claim == Holder || !isKnown)
        {
            Holder = claim;
            return NameClaimResult.IsNode;
        }

        if (second is not { } known || known.Claim != claim)
        {
            second = (claim, now);
            return NameClaimResult.Waits;
        }

        return heardAt.Milliseconds - known.Since.Milliseconds >= proof.TotalMilliseconds
            ? NameClaimResult.IsSecond
            : NameClaimResult.Waits;
    }

    /// <summary>
    /// Frees the name. Call it when the holder's connection has closed, or has been silent for too long.
    /// </summary>
    public void Lost() => (Holder, second) = (null, null);
}
