using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Batches;

/// <summary>Bounds the memory that one log entry takes beyond its own size.</summary>
/// <remarks>
/// An append of one byte writes the whole value again, and all rows of an entry are in memory together. Without these
/// limits a request of a few kilobytes could take a gigabyte on every replica, and again at each restart. They are
/// constants and not part of a node's memory budget because all replicas must decide alike.
/// </remarks>
internal static class RewriteLimits
{
    /// <summary>Once an entry has copied this many bytes, its remaining rewrites get <see cref="Postponed"/> and are
    /// sent again for a later entry.</summary>
    public const long EntryBytesMax = 16 << 20;

    public static Busy Postponed { get; } = new(TimeSpan.FromMilliseconds(20));

    public static bool IsPostponed(in RequestView write, ApplyScope scope) =>
        scope is { CopiedBytes: >= EntryBytesMax, Level: >= FeatureLevels.BoundedRewrites }
        && (write.Type.Subject == Subject.Operations || write.Type is { LoadsValue: true, Access: not Access.Read });

    /// <returns>The value of <see cref="ApplyScope.CopiedBytes"/> at which a batch that begins now must stop rewriting
    /// values.</returns>
    public static long EndOfBatch(ApplyScope scope) =>
        scope.Level >= FeatureLevels.BoundedRewrites ? scope.CopiedBytes + Batch.RewrittenBytesMax : long.MaxValue;
}
