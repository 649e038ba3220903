namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>What a workload should reach beside its peer. Its p99 should also be no worse than the peer's.</summary>
/// <param name="AllocatedMax">Bytes for one request, or null for any number.</param>
internal sealed record Goal(double RatioMin, int? AllocatedMax = null)
{
    public const string HttpPut = "HTTP put";
    public const string SlowPut = "HTTP put, every sync 2 ms longer";
    public const string TypedPut = "PutAsync at one embedded node";
    public const string TypedGet = "GetAsync at one embedded node";
    public const string AskPut = "Ask put at one embedded node";
    public const string AskGet = "Ask get at one embedded node";
    public const string TwoShards = "Transaction in two shards";
    public const string Persist = "Persist";
    public const string Postgres = "PostgreSQL";
    public const string PostgresWithStandbys = "PostgreSQL with standbys";

    /// <returns>Null if the row has no goal.</returns>
    public static Goal? Of(Row row) => !row.IsWithPeer ? null : (row.Workload, row.Callers, row.Other!.Store) switch
    {
        (HttpPut, 1, _) => new(1.5),
        (HttpPut, 64 or 256, _) => new(2),
        (SlowPut, 1, _) => new(1.1),
        (SlowPut, 64 or 256, _) => new(1.5),
        (TypedPut, 256, _) => new(4, AllocatedMax: 2_000),
        (TypedGet, 256, _) => new(1, AllocatedMax: 500),
        (AskPut, 256, _) => new(4),
        (AskGet, 256, _) => new(0.4),
        (Persist, 32 or 256, Postgres) => new(1.5),
        (TwoShards, 64, _) => new(1.5),
        (ModelsPart.Indexes or ModelsPart.Unique, _, var other) => new(other == ModelsPart.Marten ? 2 : 1),
        (_, CollectionsPart.HotCallers, PostgresWithStandbys) => new(1),
        (var workload, var callers, PostgresWithStandbys) when CollectionsPart.Callers.Contains(callers) =>
            CollectionsPart.Workloads.Where(one => workload.StartsWith(one.Name, StringComparison.Ordinal))
                .Select(one => one.Goals)
                .Concat(EntitiesPart.Workloads.Where(one => workload == one.Name).Select(one => one.Goals))
                .FirstOrDefault()?[Array.IndexOf(CollectionsPart.Callers, callers)] is > 0 and var goal
                ? new(goal)
                : null,
        _ => null,
    };

    public IEnumerable<string> MissedBy(Row row) => new (string Name, bool IsMissed)[]
    {
        ("ratio", !(row.Ratio >= RatioMin)),
        ("p99", row.Ours.P99Milliseconds > row.Other!.P99Milliseconds),
        ("allocations", row.Ours.Allocated > AllocatedMax),
        ("failures", row.Ours.Errors > 0),
    }.Where(check => check.IsMissed).Select(check => check.Name);

    public override string ToString() => AllocatedMax is { } bytes ? $"{RatioMin}, with {bytes:n0} B" : $"{RatioMin}";
}
