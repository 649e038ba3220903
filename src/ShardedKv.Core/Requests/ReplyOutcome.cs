namespace ShardedKv.Core.Requests;

/// <summary>What a reply means for the client, as metrics and traces report it.</summary>
internal enum ReplyOutcome
{
    Ok,
    Absent,
    ConditionFailed,
    Rejected,

    // With those below, the client did not get an answer from the store.
    Busy,
    NoRoom,
    Unavailable,
    Unknown,
}
