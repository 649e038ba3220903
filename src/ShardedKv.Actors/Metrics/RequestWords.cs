using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Metrics;

/// <summary>What metrics and traces call the outcomes of requests.</summary>
internal static class RequestWords
{
    public static string OutcomeOf(KvReply reply) => reply.Outcome switch
    {
        ReplyOutcome.Ok => "ok",
        ReplyOutcome.Absent => "absent",
        ReplyOutcome.ConditionFailed => "condition-failed",
        ReplyOutcome.Rejected => "rejected",
        ReplyOutcome.Busy => "busy",
        ReplyOutcome.NoRoom => "no-room",
        ReplyOutcome.Unavailable => "unavailable",
        ReplyOutcome.Unknown => "unknown",
        var other => throw new ArgumentOutOfRangeException(nameof(reply), other, "The outcome has no name."),
    };

    /// <summary>The client did not get an answer from the store.</summary>
    public static bool IsFailure(string outcome) => outcome is "busy" or "no-room" or "unavailable" or "unknown";
}
