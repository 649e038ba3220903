namespace ShardedKv.Cli.Bench;

internal enum BenchPhase
{
    Warmup,
    Measured,
    Over,
}
