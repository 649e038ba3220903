using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <param name="Time">Of one contender in one round.</param>
/// <param name="WarmUp">Of one contender in one workload. It takes longer while the rate still rises.</param>
/// <param name="Kahuna">The program of ShardedKv.Kahuna.Benchmarks.</param>
/// <param name="Chart">The SVG file to write; null for none.</param>
internal sealed record PeersOptions(
    IReadOnlyList<string> Parts, int Rounds, TimeSpan Time, TimeSpan WarmUp, string? Kahuna, string? Chart)
{
    public const string Usage = """
        peers [http] [transactions] [client] [embedded] [cluster] [persist] [start] [idle]
              [--rounds 3] [--seconds 3] [--warm-up 18] [--kahuna PROGRAM] [--chart FILE.svg]
        Runs the store beside etcd, Kahuna and PostgreSQL, warm and in turn. Without the name of a part it runs all.
        tests/benchmarks/peers.sh builds what this needs, and calls it.
        """;

    private static readonly string[] AllParts =
        ["http", "transactions", "client", "embedded", "cluster", "persist", "start", "idle"];

    /// <returns>Null if the arguments are not valid.</returns>
    public static PeersOptions? Read(string[] arguments)
    {
        string[] parts = [.. arguments.Where(AllParts.Contains)];
        PeersOptions? options = new(
            parts.Length > 0 ? parts : AllParts, 3, TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(18), null, null);
        foreach (var pair in arguments.Where(argument => !AllParts.Contains(argument)).Chunk(2))
        {
            options = options is null ? null : pair switch
            {
                ["--rounds", var text] when Number(text) is > 0 and var rounds => options with { Rounds = rounds },
                ["--seconds", var text] when Number(text) > 0 => options with { Time = Seconds(text) },
                ["--warm-up", var text] when Number(text) > 0 => options with { WarmUp = Seconds(text) },
                ["--kahuna", var program] => options with { Kahuna = program },
                ["--chart", var file] => options with { Chart = file },
                _ => null,
            };
        }

        return options is { Kahuna: null } && options.Parts.Contains("embedded") ? null : options;
    }

    private static TimeSpan Seconds(string text) => TimeSpan.FromSeconds(Number(text));

    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
