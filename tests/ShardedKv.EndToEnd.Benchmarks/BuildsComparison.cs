using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>Two clusters of this store under the same clients, in turn: of two builds, or with other settings.</summary>
internal static class BuildsComparison
{
    public const string Usage = """
        builds --ours URL,URL,URL --other URL,URL,URL [--clients 1,64] [--rounds 3] [--seconds 5] [--warm-up-max 90]

        Puts and gets at running nodes and at others, both warm, in turn. tests/benchmarks/builds.sh starts nodes of this build and of an earlier commit, and calls this.
        """;

    private const int ValueBytes = 256;
    private const int Keys = 10_000;

    public static async Task RunAsync(EtcdOptions options, TextWriter output, TextWriter progress)
    {
        foreach (var operation in (BenchOperation[])[BenchOperation.Put, BenchOperation.Get])
        {
            await Contest.RunAsync($"{operation}", [Contender("ours", options.Ours), Contender("other", options.Etcd)], options, output, progress);

            Contest.Contender Contender(string name, IReadOnlyList<Uri> addresses) =>
                new(name, new BenchSettings(addresses, 1, operation, ValueBytes, Keys, TimeSpan.Zero, TimeSpan.FromSeconds(1), KeysAreThere: false), EtcdComparison.RunOursAsync);
        }
    }
}
