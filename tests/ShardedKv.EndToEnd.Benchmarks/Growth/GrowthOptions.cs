using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Growth;

/// <param name="Keys">Each store runs once with each of these numbers of keys.</param>
/// <param name="Before">An earlier skv to compare with. Null: this one, with SQLite stores.</param>
/// <param name="SqliteKeysMax">Loading more into SQLite takes hours.</param>
internal sealed record GrowthOptions(
    IReadOnlyList<int> Keys, int Nodes, int Rounds, TimeSpan Time, string? Before, int SqliteKeysMax, int EtcdKeysMax)
{
    public const string Usage = """
        growth [--keys 200000,2000000,20000000] [--nodes 1] [--rounds 3] [--seconds 8] [--before PROGRAM]
               [--sqlite-keys-max 2000000] [--etcd-keys-max 20000000] [--value 256]

        Loads one cluster for each number of keys, with RocksDB, with SQLite and with etcd, and then has 64 clients put
        and get at all of them in turn. It also times a restart after kill -9, and runs the largest store with a tenth
        of its data as memory. It needs Linux and etcd, and root for the memory limit. With another size of
        value, etcd is left out.
        """;

    public int ValueBytes { get; init; } = LoadedStore.DefaultValueBytes;

    /// <returns>Null if the arguments are not these options.</returns>
    public static GrowthOptions? Read(string[] arguments)
    {
        GrowthOptions? options = new(
            [200_000, 2_000_000, 20_000_000], 1, 3, TimeSpan.FromSeconds(8), null, 2_000_000, 20_000_000);
        foreach (var pair in arguments.Chunk(2))
        {
            options = (options, pair) switch
            {
                (null, _) => null,
                (_, ["--keys", var list]) when list.Split(',').Select(Number).ToArray() is var keys && keys.Min() > 0 =>
                    options with { Keys = [.. keys.Order()] },
                (_, ["--nodes", var text]) when Number(text) is > 0 and < 10 and var nodes => options with { Nodes = nodes },
                (_, ["--rounds", var text]) when Number(text) is > 0 and var rounds => options with { Rounds = rounds },
                (_, ["--seconds", var text]) when Number(text) is > 0 and var seconds =>
                    options with { Time = TimeSpan.FromSeconds(seconds) },
                (_, ["--value", var text]) when Number(text) is > 0 and <= 1 << 20 and var bytes =>
                    options with { ValueBytes = bytes },
                (_, ["--before", var program]) => options with { Before = program },
                (_, ["--sqlite-keys-max", var text]) when Number(text) is >= 0 and var max => options with { SqliteKeysMax = max },
                (_, ["--etcd-keys-max", var text]) when Number(text) is >= 0 and var max => options with { EtcdKeysMax = max },
                _ => null,
            };
        }

        return options;
    }

    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
