using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Bulk;

/// <summary>The command line of <see cref="BulkMeasurement"/>.</summary>
internal sealed record BulkOptions
{
    public const string Usage = """
        bulk [--data small,events,large] [--megabytes 256] [--rounds 1] [--before PROGRAM] [--set SETTING]
             [--steps import,backup,move,load,rebuild,restart,handover]
        Times how fast three nodes import, back up, restore and move data, rebuild a node, restart, and hand a node's
        data over to a fourth. Each rate is compared with a baseline that writes the same number of bytes to three files
        and syncs them. The data is random values of 256 bytes or 16 KiB, or the shop's events. --megabytes takes
        several sizes, and --before names an earlier skv, which takes turns with this one. The restore is always timed.
        It needs Linux.
        """;

    public IReadOnlyList<BulkKind> Kinds { get; init; } = Enum.GetValues<BulkKind>();

    public IReadOnlyList<BulkStep> Steps { get; init; } = Enum.GetValues<BulkStep>();

    public IReadOnlyList<int> Megabytes { get; init; } = [256];

    public int Rounds { get; init; } = 1;

    public string? Before { get; init; }

    /// <summary>Lines of HOCON for the section <c>sharded-kv</c> of each node.</summary>
    public string Settings { get; init; } = "";

    /// <returns>Null if the arguments are not these options.</returns>
    public static BulkOptions? Read(string[] arguments) => arguments.Chunk(2).Aggregate(
        (BulkOptions?)new BulkOptions(),
        (options, pair) => (options, pair) switch
        {
            (null, _) => null,
            (_, ["--data", var list]) when Names<BulkKind>(list) is { } kinds => options with { Kinds = kinds },
            (_, ["--steps", var list]) when Names<BulkStep>(list) is { } steps => options with { Steps = steps },
            (_, ["--megabytes", var list]) when Numbers(list) is { } sizes => options with { Megabytes = sizes },
            (_, ["--rounds", var text]) when Numbers(text) is [var rounds] => options with { Rounds = rounds },
            (_, ["--before", var program]) => options with { Before = program },
            (_, ["--set", var setting]) => options with { Settings = $"{options.Settings}{setting}\n" },
            _ => null,
        });

    private static T[]? Names<T>(string list)
        where T : struct, Enum => list.Split(',') is var names && names.All(name => Enum.TryParse<T>(name, true, out _))
            ? [.. names.Select(name => Enum.Parse<T>(name, ignoreCase: true))]
            : null;

    private static int[]? Numbers(string list)
    {
        int[] numbers = [.. list.Split(',').Select(
            text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0)];
        return numbers.Min() > 0 ? numbers : null;
    }
}

internal enum BulkKind
{
    Small,
    Events,
    Large,
}

internal enum BulkStep
{
    Import,
    Backup,
    Restore,

    /// <summary>A group leaves the idle cluster.</summary>
    Move,

    /// <summary>A group leaves while eight clients put.</summary>
    Load,

    /// <summary>A node starts with an empty disk, and fetches all its replicas.</summary>
    Rebuild,

    /// <summary>All nodes start after they were killed.</summary>
    Restart,

    /// <summary>A temporary node stops as soon as its successor has joined, while clients put now and then.</summary>
    HandOver,
}
