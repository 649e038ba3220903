using ShardedKv.Core.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>How long the background copy of one shard rests between its pieces, for the sake of clients.</summary>
/// <remarks>A copy that is too slow never catches up with the writes, so the rests end after a time.</remarks>
/// <param name="begunAt">When this leader learned of the move.</param>
internal sealed class CopyPace(HandOffOptions options, MonotonicTime begunAt)
{
    /// <summary>The share of <see cref="HandOffOptions.AnnouncedTimeMax"/> after which a copy no longer rests.
    /// </summary>
    private const double RestingShare = 0.75;

    private int rest = options.AnnouncedRest;

    /// <summary>The copy starts over, usually because the source could not keep its log for as long as the copy took.
    /// At the same pace that would happen again.</summary>
    public void StartedOver() => rest /= 2;

    /// <returns>The length of a rest, as a multiple of the time that the piece before it took.</returns>
    public int RestAt(MonotonicTime now) =>
        now.Milliseconds - begunAt.Milliseconds < options.AnnouncedTimeMax.TotalMilliseconds * RestingShare ? rest : 0;
}
