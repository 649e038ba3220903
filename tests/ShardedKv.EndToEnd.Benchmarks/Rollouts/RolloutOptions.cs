using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <param name="Spreads">The six hosts stay until each has its share of the shards.</param>
/// <param name="Directory">Keeps the logs. Null uses a temporary folder.</param>
internal sealed record RolloutOptions(int Rollouts, int Megabytes, int ScaleInBy, bool Spreads, string? Directory)
{
    public const string Usage = """
        rollouts [--rollouts 10] [--megabytes 100] [--scale-in-by 3] [--spread yes] [--data DIR]
        Customers order from three shops whose journal holds so many megabytes of events, while every host is replaced
        again and again by one with a new address, a new name and an empty disk. The first half of the rollouts add a
        host, wait until it is ready, and stop an old one. The second half have temporary hosts, and overlap as those of
        a Kubernetes Deployment do. Then the shop scales to six hosts. When each has its share of the shards, or at once
        with --spread no, the three oldest stop, so many at a time.
        The exit code is 1 if an event is lost, a customer waits more than 5 s, or a host does not stop properly. DIR
        keeps the logs, and must be new. The shops inherit the environment variables. It needs Linux.
        """;

    private static readonly RolloutOptions Defaults = new(10, 100, 3, Spreads: true, Directory: null);

    /// <returns>Null if the arguments are not valid.</returns>
    public static RolloutOptions? Read(string[] arguments) =>
        arguments.Chunk(2).Aggregate((RolloutOptions?)Defaults, (read, pair) => pair switch
        {
            _ when read is null => null,
            ["--rollouts", var text] when Count(text) is { } count => read with { Rollouts = count },
            ["--megabytes", var text] when Count(text) is { } count => read with { Megabytes = count },
            ["--scale-in-by", var text] when Count(text) is int count and >= 1 and <= 3 =>
                read with { ScaleInBy = count },
            ["--spread", "yes" or "no"] => read with { Spreads = pair[1] == "yes" },
            ["--data", [_, ..] path] when !Path.Exists(path) => read with { Directory = Path.GetFullPath(path) },
            _ => null,
        });

    private static int? Count(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count <= 10_000
            ? count
            : null;
}
