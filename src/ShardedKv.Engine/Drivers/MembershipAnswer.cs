using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Drivers;

/// <summary>The outcome of a proposed membership change. The nested records are its only cases.</summary>
internal abstract record MembershipAnswer
{
    private MembershipAnswer()
    {
    }

    /// <summary>The target membership is committed and in force, and the joint configuration has been left.</summary>
    public sealed record Done : MembershipAnswer;

    /// <summary>The change was refused, and had no effect.</summary>
    /// <param name="Why">Raft's result, which is never <c>Accepted</c>.</param>
    public sealed record Refused(MembershipResult Why) : MembershipAnswer;

    /// <summary>The change reached a log, and may or may not take effect. Check the current membership before you
    /// retry.</summary>
    public sealed record OutcomeOpen : MembershipAnswer;
}
