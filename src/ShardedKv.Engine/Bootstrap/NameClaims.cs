using ShardedKv.Raft;

namespace ShardedKv.Core.Bootstrap;

/// <summary>Which process is heard at a peer as the node of a name, when two call themselves so. The one that is there stays. One caller.</summary>
/// <remarks>A node that was started again, here or at another address, is told from a second one by time: its first process is silent. Nothing in the data
/// directory could tell them apart, for a copy has the same.</remarks>
/// <param name="proof">The first is heard of for this long after the second's first hello before both are taken to run: what a process sent before its end may come
/// late.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NameClaims(TimeSpan proof)
{
    private (NameClaim Claim, MonotonicTime Since)? second;

    /// <summary>Null: the name is free.</summary>
    public NameClaim? Holder { get; private set; }

    /// <summary>A process says hello.</summary>
    /// <param name="isKnown">The holder is the node as the cluster knows it: any other has to wait for its end.</param>
    /// <param name="heardAt">When the holder was last heard.</param>
    public ClaimVerdict Judge(NameClaim claim, bool isKnown, MonotonicTime heardAt, MonotonicTime now)
    {
        if (Holder is null || claim == Holder || !isKnown)
        {
            Holder = claim;
            return ClaimVerdict.IsNode;
        }

        if (second is not { } known || known.Claim != claim)
        {
            second = (claim, now);
            return ClaimVerdict.Waits;
        }

        return heardAt.Milliseconds - known.Since.Milliseconds >= proof.TotalMilliseconds ? ClaimVerdict.IsSecond : ClaimVerdict.Waits;
    }

    /// <summary>The holder's connection is gone, or it was silent for too long.</summary>
    public void Lost() => (Holder, second) = (null, null);
}
