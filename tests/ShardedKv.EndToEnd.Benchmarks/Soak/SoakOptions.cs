using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Bank;

namespace ShardedKv.EndToEnd.Benchmarks.Soak;

/// <param name="Rate">The requests that all clients together draw in a second, at most.</param>
/// <param name="Pause">The mean time between two steps. A fault lasts for up to 2 s more.</param>
internal sealed record SoakOptions(BankOptions Run, int Rate, TimeSpan Pause)
{
    public const string Usage = """
        soak [--minutes 60] [--rate 50] [--pause 10] [--data DIR] [--seed N]

        The workload of 'mixed', at up to --rate requests a second, through all faults, rollouts and operator actions,
        with about --pause seconds between them. n1 is never restarted. Exit code 1: a wrong reply, a crash, a failed
        step, or memory, descriptors or disk that are not flat at the end; the data and the logs stay. Runs of less
        than 30 minutes only print that growth. It can run beside other tests. Linux, as root.
        """;

    /// <returns>Null if the arguments are not those of the usage.</returns>
    public static SoakOptions? Read(string[] arguments)
    {
        var numbers = new Dictionary<string, int> { ["--rate"] = 50, ["--pause"] = 10 };
        List<string> rest = ["--minutes", "60"];
        foreach (var pair in arguments.Chunk(2))
        {
            if (pair is [var name, var text] && numbers.ContainsKey(name)
                && int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number is > 0 and <= 10_000)
            {
                numbers[name] = number;
            }
            else
            {
                rest.AddRange(pair);
            }
        }

        return BankOptions.Read([.. rest]) is { } run
            ? new SoakOptions(run, numbers["--rate"], TimeSpan.FromSeconds(numbers["--pause"]))
            : null;
    }
}
