using ShardedKv.Raft.Transfer;

namespace ShardedKv.Engine.Drivers;

/// <summary>The outcome of a leadership transfer. The nested records are its only cases.</summary>
internal abstract record TransferAnswer
{
    private TransferAnswer()
    {
    }

    /// <summary>The target has become the leader.</summary>
    public sealed record Done : TransferAnswer;

    /// <summary>The transfer was refused, and had no effect.</summary>
    /// <param name="Why">Raft's result, which is never <c>Started</c>.</param>
    public sealed record Refused(TransferResult Why) : TransferAnswer;

    /// <summary>The transfer was not seen to succeed. This replica still leads or has stopped, a replica other than the
    /// target leads, or no leader is known after twice the longest election timeout.</summary>
    public sealed record GivenUp : TransferAnswer;
}
