using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Bank;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <param name="Run">Its time is that of the mixed workload at each round trip.</param>
/// <param name="Mebibytes">The size of the shard that is moved and rebuilt.</param>
internal sealed record NetworkOptions(BankOptions Run, string[] Parts, int Mebibytes)
{
    public const string Usage = """
        network [--parts costs,mixed,leaders,links,copies] [--minutes 0.3] [--mebibytes 192] [--data DIR] [--seed N]

        Three nodes with default settings, each in a network namespace. Clients are next to the node that they ask.
          costs    Each operation's cost in round trips, beside etcd's, as Markdown.
          mixed    The mixed workload with moves and backups, for --minutes at each of 2, 30 and 150 ms, in which no
                   request may fail and no election may happen. Then the same while links break.
          leaders  One node is 100 ms from the others. It must come to lead nothing.
          links    One link stays broken. Within 5 s every node must serve everything; then a move and a backup.
          copies   A move and a rebuild of --mebibytes at 100 ms must reach 20 MB/s, or 70 % of plain TCP. A first
                   move warms the nodes up.
        Exit code 1: a bar was missed; the data and the logs stay. Linux, as root, with etcd.
        """;

    private static readonly string[] AllParts = ["costs", "mixed", "leaders", "links", "copies"];

    /// <returns>Null if the arguments are not those of the usage.</returns>
    public static NetworkOptions? Read(string[] arguments)
    {
        var (parts, mebibytes) = (AllParts, 192);
        List<string> rest = ["--minutes", "0.3"];
        foreach (var pair in arguments.Chunk(2))
        {
            switch (pair)
            {
                case ["--parts", var names] when names.Split(',').All(AllParts.Contains):
                    parts = [.. AllParts.Intersect(names.Split(','))];
                    break;
                case ["--mebibytes", var text]
                    when int.TryParse(text, CultureInfo.InvariantCulture, out var size) && size is > 0 and <= 65_536:
                    mebibytes = size;
                    break;
                default:
                    rest.AddRange(pair);
                    break;
            }
        }

        return BankOptions.Read([.. rest]) is { } run ? new NetworkOptions(run, parts, mebibytes) : null;
    }
}
