namespace ShardedKv.Raft.Quorums;

/// <summary>
/// Computes simple majorities. The commit rule, read rounds and check-quorum all use <see cref="Reached"/>.
/// </summary>
internal static class Quorum
{
    /// <returns>The size of a majority, which is the smallest size at which any two sets of voters overlap.</returns>
    public static int MajorityOf(int voters) => (voters / 2) + 1;

    /// <summary>Takes one value per voter, and sorts <paramref name="values"/> in place.</summary>
    /// <returns>The greatest value that a majority has reached.</returns>
    public static long Reached(Span<long> values)
    {
        Invariant.Holds(!values.IsEmpty, "a quorum has at least one voter");
        values.Sort();
        return values[values.Length - MajorityOf(values.Length)];
    }
}
