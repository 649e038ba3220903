using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Failover;

/// <param name="UsesResolver">Akka.NET's split brain resolver decides, and not the store.</param>
/// <param name="Saturated">Not null: there are no faults, and the processors are kept busy for this long.</param>
/// <param name="Threads">The threads that do that. Other programs can do it instead.</param>
/// <param name="Directory">Keeps the shops' data and logs; null: they are deleted.</param>
internal sealed record FailoverOptions(int Members, int Faults, bool UsesResolver, TimeSpan? Saturated, int Threads, string? Directory)
{
    public const string Usage = """
        failover [--members 3] [--faults 50] [--downing store|resolver] [--data DIR]
        failover --saturated MINUTES [--threads N] [--members 3] [--data DIR]
        Kills, pauses and cuts off the shop sample's members, one at a time, and prints for each kind of fault how long
        its entities and a singleton gave no answer. The exit code is 1 if the store has accepted a write of an older
        incarnation, or a member that was cut off went on serving. With --saturated there are no faults, but threads
        keep all processors busy, and the exit code is 1 if a member is downed. It needs Linux, iptables and root.
        """;

    /// <returns>Null if the arguments are not these.</returns>
    public static FailoverOptions? Read(string[] arguments) => arguments.Chunk(2).Aggregate(
        (FailoverOptions?)new FailoverOptions(3, 50, false, null, Environment.ProcessorCount, null),
        (options, pair) => options is null ? null : (pair, Number(pair[^1])) switch
        {
            (["--members", _], >= 3 and <= 9 and var members) => options with { Members = members },
            (["--faults", _], > 0 and var faults) => options with { Faults = faults },
            (["--saturated", _], > 0 and var minutes) => options with { Saturated = TimeSpan.FromMinutes(minutes) },
            (["--threads", _], >= 0 and var threads) => options with { Threads = threads },
            (["--downing", "store" or "resolver"], _) => options with { UsesResolver = pair[1] == "resolver" },
            (["--data", var directory], _) => options with { Directory = Path.GetFullPath(directory) },
            _ => null,
        });

    private static int Number(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
