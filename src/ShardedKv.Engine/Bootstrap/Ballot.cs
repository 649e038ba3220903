using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Numbers a Paxos proposal for the list of bootstrap nodes. No two nodes use the same ballot, and no node uses one
/// twice.
/// </summary>
internal readonly record struct Ballot(long Round, NodeName By) : IComparable<Ballot>
{
    /// <summary>The ballot that sorts before all others.</summary>
    public static Ballot None { get; } = new(0, new NodeName(""));

    public int CompareTo(Ballot other) => Round != other.Round ? Round.CompareTo(other.Round) : By.CompareTo(other.By);

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;
}
