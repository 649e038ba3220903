namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>The cluster that a <see cref="ClusterRun"/> starts.</summary>
internal sealed record ClusterShape
{
    public int Nodes { get; init; } = BankNode.Count;

    public string Program { get; init; } = SkvProcess.Program;

    /// <summary>The nodes' HOCON, given the run's folder. By default they commit in parallel although they are near
    /// each other, so that their transactions meet the ordinary ones of a client node.</summary>
    public Func<string, string> Settings { get; init; } =
        _ => "sharded-kv { groups = 4, shards = 12, region.parallel-commits = on }";

    /// <summary>Further environment variables of the nodes.</summary>
    public (string Name, string Value)[] Environment { get; init; } = [];

    public bool FakesClocks { get; init; } = true;

    public TimeSpan StartMax { get; init; } = TimeSpan.FromMinutes(2);
}
