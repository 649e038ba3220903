using System.Text;
using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>Transactions of one comparison and two writes: of this store on keys of one shard and of two, and of etcd, where it makes no difference where keys lie.</summary>
internal static class TransactionsComparison
{
    public const string Usage = """
        transactions --ours URL,URL,URL --etcd URL,URL,URL [--clients 1,16,64] [--rounds 3] [--seconds 5] [--warm-up-max 90]

        Compares a key and writes it and another one, by running nodes and by running etcd members in turn, all warm.
        tests/benchmarks/etcd.sh transactions starts both and calls this.
        """;

    private const int Pairs = 10_000;
    private const int ValueBytes = 256;

    public static async Task RunAsync(EtcdOptions options, TextWriter output, TextWriter progress)
    {
        using var client = new StatusClient(() => "");
        var status = await client.GetAsync(options.Ours[0]);
        var (one, two) = (KeyPairs.OfOneShard(Pairs), KeyPairs.OfTwoShards(status.Shards, Pairs));
        await Contest.RunAsync(
            "transactions",
            [
                new("etcd", Settings(options.Etcd), settings =>
                    EtcdComparison.RunEtcdAsync(settings, (connection, address, value) => new EtcdTransactionClient(connection, address, one, Encoding.ASCII.GetBytes(Text(value))))),
                new("skv, one shard", Settings(options.Ours), settings => RunOursAsync(settings, one)),
                new("skv, two shards", Settings(options.Ours), settings => RunOursAsync(settings, two)),
            ],
            options, output, progress);
    }

    /// <summary>A run that gets puts all keys there first.</summary>
    private static BenchSettings Settings(IReadOnlyList<Uri> addresses) => new(addresses, 1, BenchOperation.Get, ValueBytes, Pairs, default, default);

    public static Task<BenchResult> RunOursAsync(BenchSettings settings, KeyPairs pairs) =>
        new BenchRun(settings, (address, value) => new HttpBenchConnection(address, new SkvTransactionForm(address, pairs, Text(value))), null).RunAsync(CancellationToken.None);

    /// <summary>As long as the value, and nothing that JSON has to escape.</summary>
    public static string Text(byte[] value) => Convert.ToHexString(value.AsSpan(0, value.Length / 2));
}
