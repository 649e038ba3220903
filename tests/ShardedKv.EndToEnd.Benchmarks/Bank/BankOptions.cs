using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <param name="Directory">For the nodes' data and all logs; null: one that goes when everything held.</param>
/// <param name="Seed">Of the faults and of what clients choose; when they come to it is the machine's.</param>
internal sealed record BankOptions(TimeSpan Time, string? Directory, int Seed)
{
    public const string Usage = """
        bank [--minutes 10] [--data DIR] [--seed N]

        Five nodes, each in a network namespace of its own. Clients move money between accounts of different shards, read all accounts at one moment and count under a lock, while nodes are
        killed, stand still and are cut off, clocks are set and shards move. Ctrl-C ends it early. The same DIR goes on with the same accounts. Exit code 1: a property did not hold; the
        data and the logs stay. Linux, as root; clocks need libfaketime.
        """;

    /// <returns>Null: the arguments are none of these.</returns>
    public static BankOptions? Read(string[] arguments)
    {
        var options = new BankOptions(TimeSpan.FromMinutes(10), null, Random.Shared.Next());
        for (var at = 0; at < arguments.Length; at += 2)
        {
            var value = arguments.ElementAtOrDefault(at + 1);
            var read = arguments[at] switch
            {
                "--minutes" when double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var minutes) && minutes is > 0 and < 100_000 =>
                    options with { Time = TimeSpan.FromMinutes(minutes) },
                "--data" when !string.IsNullOrEmpty(value) => options with { Directory = Path.GetFullPath(value) },
                "--seed" when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var seed) => options with { Seed = seed },
                _ => null,
            };
            if (read is null)
            {
                return null;
            }

            options = read;
        }

        return options;
    }
}
