using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>Transactions of one comparison and two writes.</summary>
internal static class TransactionsComparison
{
    public static Task<BenchResult> RunOursAsync(BenchSettings settings, KeyPairs pairs) =>
        new BenchRun(settings, (address, value) => new RawBenchConnection(address, new SkvTransactionForm(address, pairs, Text(value))), null).RunAsync(CancellationToken.None);

    /// <summary>As long as the value, and nothing that JSON has to escape.</summary>
    public static string Text(byte[] value) => Convert.ToHexString(value.AsSpan(0, value.Length / 2));
}
