using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Bank;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <param name="Run">Its time is that of the mixed workload at each round trip.</param>
/// <param name="Mebibytes">The size of the shard that is moved and rebuilt.</param>
/// <param name="Rounds">How often the read-only node joins and is removed.</param>
/// <param name="PhaseTime">How long puts are measured in each state of the read-only node. The default is longer than
/// <c>peer.silence-max</c>, so that it includes the moment at which the voters miss the node.</param>
internal sealed record NetworkOptions(BankOptions Run, string[] Parts, int Mebibytes, int Rounds, TimeSpan PhaseTime)
{
    public const string Usage = """
        network [--parts costs,mixed,leaders,links,read-only,copies] [--minutes 0.3] [--mebibytes 192] [--rounds 4]
                [--phase-seconds 6] [--data DIR] [--seed N]

        Three nodes with default settings, each in a network namespace. Clients are next to the node that they ask.
          costs    Each operation's cost in round trips, beside etcd's, as Markdown.
          mixed    The mixed workload with moves and backups, for --minutes at each of 2, 30 and 150 ms, in which no
                   request may fail and no election may happen. Then the same while links break.
          leaders  One node is 100 ms from the others. It must come to lead nothing.
          links    One link stays broken. Within 5 s every node must serve everything; then a move and a backup.
          read-only
                   A read-only node joins 100 ms away. Prints its lag, its time to catch up and the latency of its
                   reads. Each of --rounds (2 to 100) then measures the voters' puts for --phase-seconds (1 to 300)
                   with the node running, paused, dead and removed. The node must not raise their p50 or p99 by more
                   than these vary between the phases without it.
          copies   A move and a rebuild of --mebibytes at 100 ms must reach 20 MB/s, or 70 % of plain TCP. A first
                   move warms the nodes up.
        Exit code 1: a bar was missed; the data and the logs stay. Linux, as root, with etcd.
        """;

    private static readonly string[] AllParts = ["costs", "mixed", "leaders", "links", "read-only", "copies"];

    /// <returns>Null if the arguments are not those of the usage.</returns>
    public static NetworkOptions? Read(string[] arguments)
    {
        var (parts, mebibytes, rounds, phaseSeconds) = (AllParts, 192, 4, 6);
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
                case ["--rounds", var text]
                    when int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count is >= 2 and <= 100:
                    rounds = count;
                    break;
                case ["--phase-seconds", var text]
                    when int.TryParse(text, CultureInfo.InvariantCulture, out var time) && time is > 0 and <= 300:
                    phaseSeconds = time;
                    break;
                default:
                    rest.AddRange(pair);
                    break;
            }
        }

        return BankOptions.Read([.. rest]) is { } run
            ? new NetworkOptions(run, parts, mebibytes, rounds, TimeSpan.FromSeconds(phaseSeconds))
            : null;
    }
}
