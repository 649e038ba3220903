namespace ShardedKv.Core.Health;

/// <summary>What a node says once its cluster has yielded to another.</summary>
internal static class YieldReason
{
    private const string Start = "this node's cluster was created on an empty data directory";

    public static string Of(Guid established) =>
        $"{Start} while the existing cluster {established:n} could not reach it";

    /// <summary>Decodes the fault in a node's status. Released nodes say only in words that their cluster has
    /// yielded.</summary>
    public static bool Is(string? reason) => reason?.StartsWith(Start, StringComparison.Ordinal) == true;
}
