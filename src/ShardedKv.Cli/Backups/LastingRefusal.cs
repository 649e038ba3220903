namespace ShardedKv.Cli.Backups;

/// <summary>The cause of a refusal that is retried, but may last until the operator acts.</summary>
internal enum LastingRefusal
{
    NoHttpAddress,
    NoDiskSpace,
}

internal static class LastingRefusals
{
    /// <summary>Decodes a node's refusal. Its problem type is shared with refusals that pass by themselves, so the
    /// setting that its text names is the only sign that released nodes give.</summary>
    /// <returns>Null for any other refusal.</returns>
    public static LastingRefusal? Of(string said) =>
        said.Contains("sharded-kv.node.http-address", StringComparison.Ordinal) ? LastingRefusal.NoHttpAddress
        : said.Contains("sharded-kv.disk.free-bytes-min", StringComparison.Ordinal) ? LastingRefusal.NoDiskSpace
        : null;
}
