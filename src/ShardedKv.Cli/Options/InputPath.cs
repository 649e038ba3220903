namespace ShardedKv.Cli.Options;

/// <summary>The path of a file to read, where "-" means standard input.</summary>
internal static class InputPath
{
    /// <returns>Null for standard input.</returns>
    public static string? FileOf(string? given) => given == "-" ? null : given;
}
