using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>How often one lock changes hands among clients that all want it and keep it for no time.</summary>
internal static class LocksComparison
{
    public const string Usage = """
        locks --ours URL,URL,URL --etcd URL,URL,URL [--clients 2,16] [--rounds 3] [--seconds 5] [--warm-up-max 90]

        Acquires and releases one lock, by running nodes and by running etcd members in turn, both warm. tests/benchmarks/etcd.sh locks starts both and calls this.
        """;

    public static Task RunAsync(EtcdOptions options, TextWriter output, TextWriter progress) => Contest.RunAsync(
        "hand-overs",
        [
            new("etcd", Settings(options.Etcd), settings => EtcdComparison.RunEtcdAsync(settings, (connection, address, _) => new EtcdLockClient(connection, address))),
            new("skv", Settings(options.Ours), RunOursAsync),
        ],
        options, output, progress);

    private static BenchSettings Settings(IReadOnlyList<Uri> addresses) => new(addresses, 1, BenchOperation.Put, ValueBytes: 0, Keys: 1, default, default, KeysAreThere: true);

    private static Task<BenchResult> RunOursAsync(BenchSettings settings)
    {
        var number = 0;
        return new BenchRun(settings, (address, _) => new SkvLockClient(address, ++number), null).RunAsync(CancellationToken.None);
    }
}
