using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence;

/// <summary>The journal, the snapshot store or a query could not do its work. The message says why.</summary>
public sealed class KvPersistenceException : IOException
{
    internal KvPersistenceException(string message, KvReply? reply = null)
        : base(message) => Reply = reply;

    internal KvPersistenceException(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>The store's last reply, or null if the store was not the cause.</summary>
    public KvReply? Reply { get; }

    internal bool IsTemporary => Reply is not null && Access.StoreCalls.Policy.IsTemporary(Reply);

    internal bool IsDiskFull => Reply is ReadOnly { NodeRefusesWrites: false };

    internal static KvPersistenceException Of(string failedAction, KvReply reply) => new(
        $"{failedAction}: " + reply switch
        {
            Rejected rejected => rejected.Detail,
            TransactionRefused refused => refused.Why.Detail,
            Unavailable unavailable => unavailable.Reason,
            OutcomeUnknown => "the store did not confirm the write in time, so it may or may not have been stored",
            ReadOnly readOnly => readOnly.Reason,
            Busy => "the store is overloaded",
            _ => reply.ToString(),
        },
        reply);
}
