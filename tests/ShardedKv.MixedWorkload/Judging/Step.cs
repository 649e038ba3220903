using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>A request, or a part of one, that takes effect at one moment between two times.</summary>
/// <param name="Source">The exchange to show in a report.</param>
/// <param name="Reply">Null: the outcome is unknown. The step may take effect at any later time, or never.</param>
internal sealed record Step(Exchange Source, KvRequest Request, TimeSpan Sent, KvReply? Reply)
{
    /// <summary>Set if the step is one key's deletion in a range delete that was answered. Only the whole request's
    /// count says whether the key was there.</summary>
    public RangeCount? PartOf { get; init; }

    public TimeSpan End => Reply is null ? TimeSpan.MaxValue : Source.Answered;
}

/// <summary>What the steps of one range delete must add up to.</summary>
/// <param name="Number">Distinguishes it from the history's other range deletes, counting from 0.</param>
/// <param name="Deleted">How many of its steps delete a key.</param>
/// <param name="IsComplete">If false, a step may also leave its key in place.</param>
internal sealed record RangeCount(int Number, long Deleted, bool IsComplete);
