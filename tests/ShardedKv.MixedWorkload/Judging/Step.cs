using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>A request, or a part of one, that takes effect at one moment between two times.</summary>
/// <param name="Source">The exchange to show in a report.</param>
/// <param name="Reply">Null: the outcome is unknown. The step may take effect at any later time, or never.</param>
internal sealed record Step(Exchange Source, KvRequest Request, TimeSpan Sent, KvReply? Reply)
{
    public TimeSpan End => Reply is null ? TimeSpan.MaxValue : Source.Answered;
}
