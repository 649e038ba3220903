namespace ShardedKv.Cli.Bench;

internal enum BenchOperation
{
    Put,
    Get,

    /// <summary>Half and half, drawn for each request.</summary>
    Mixed,
}
