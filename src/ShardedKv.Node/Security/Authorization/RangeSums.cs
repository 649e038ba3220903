using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>Joins the replies to the parts of a count or of a range deletion.</summary>
internal static class RangeSums
{
    private static readonly OutcomeUnknown Unfinished = new(
        "only a part of the range was deleted, so some keys may remain. Send the request again");

    /// <param name="sum">The successful reply for the earlier parts.</param>
    public static KvReply Add(KvReply sum, KvReply next) => (sum, next) switch
    {
        (Scanned earlier, Scanned more) =>
            more with { Count = earlier.Count + more.Count, Seen = earlier.Seen.Merge(more.Seen) },
        (RangeDeleted earlier, RangeDeleted more) =>
            more with { Count = earlier.Count + more.Count, Seen = earlier.Seen.Merge(more.Seen) },
        (RangeDeleted earlier, RangePartlyDeleted more) =>
            more with { Count = earlier.Count + more.Count, Seen = earlier.Seen.Merge(more.Seen) },

        // Once keys are gone, no reply may say that nothing was done.
        (RangeDeleted { Count: > 0 } earlier, Rejected why) =>
            RangePartlyDeleted.After(earlier.Count, why, earlier.Seen),
        (RangeDeleted { Count: > 0 }, not OutcomeUnknown) => Unfinished,
        _ => next,
    };
}
