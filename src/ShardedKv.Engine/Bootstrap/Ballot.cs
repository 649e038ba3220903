using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>Proposals are numbered by it. No two nodes use the same, and none uses one twice.</summary>
internal readonly record struct Ballot(long Round, NodeName By) : IComparable<Ballot>
{
    /// <summary>Before all others.</summary>
    public static Ballot None { get; } = new(0, new NodeName(""));

    public int CompareTo(Ballot other) => Round != other.Round ? Round.CompareTo(other.Round) : By.CompareTo(other.By);

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;
}
