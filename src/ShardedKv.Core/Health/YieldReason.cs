using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Health;

/// <summary>What a node says once its cluster has yielded to another.</summary>
internal static class YieldReason
{
    private const string Start = "this node's cluster was created on an empty data directory";

    public static string Of(ClusterId established, string directory) =>
        $"{Start} while the existing cluster {established} could not reach it, so this node has stopped serving. "
        + $"What was written here is not in the existing cluster, and stays in {directory}; recovery.md in the "
        + "manual says how to export it, or how to keep this cluster instead. Move that directory away and restart "
        + "this node, which then joins the existing cluster; raise sharded-kv.bootstrap.listen-for if that cluster "
        + "takes long to reach it";

    /// <summary>Decodes the fault in a node's status. That document says only in words that a cluster has yielded, and
    /// <c>skv</c> must understand released nodes.</summary>
    public static bool Is(string? reason) => reason?.StartsWith(Start, StringComparison.Ordinal) == true;
}
