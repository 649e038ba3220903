using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Journals;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

internal sealed record PeersOptions(IReadOnlyList<string> Parts)
{
    public const string Usage = """
        peers [PART ...] [--clients 1,64] [--rounds 3] [--seconds 3] [--warm-up 18] [--before FOLDER] [--peers no]
              [--values 10000,1000000] [--text 140] [--cache 64MiB] [--kahuna PROGRAM] [--marten PROGRAM]
              [--chart FILE.svg]
        Runs the store beside etcd, Kahuna, PostgreSQL and Marten, warm and in turn, and prints results and goals.
          Parts:  http-put http-get listing transactions client-put client-get slow-sync typed-put typed-get ask-put
                  ask-get cluster persist-single persist-standbys persist-bare entities-new entities-wake
                  entities-snapshot entities-followed sharded transfers queue-one-shard queue-spread round-trips
                  Without a name it runs all of those. These run only if named: request-put request-get start idle
                  collections-put collections-find collections-busy collections-range collections-count
                  collections-offset collections-tag collections-author collections-both collections-feed
                  collections-get collections-transfer collections-ten collections-hot collections-unique
                  collections-build six-nodes sizes-events sizes-snapshots sizes-wake sizes-many
                  models-indexes models-unique models-wait models-rebuild
                  A first word such as http chooses all parts that begin with it. embedded chooses typed and ask,
                  commits chooses those about transactions, and goals chooses the parts that have a goal.
          --clients  Replaces the numbers of callers, except in listing, transfers, queue and round-trips.
          --before   Also runs an earlier build: a copy of this program's folder with that build's libraries and skv.
          --peers    With no, it leaves the other stores out.
          --values   The sizes of the collections, from 1000. The largest is also the number of entities in sizes-many.
          --text     The number of random bytes in the text of a collection's value. The default is 140.
          --cache    The cache of each node with collections, such as 64MiB.
          --marten   The program of ShardedKv.Marten.Benchmarks. Without it, Marten is left out.
          --kahuna   The program of ShardedKv.Kahuna.Benchmarks, which the peer of typed, ask and request needs.
        tests/benchmarks/peers.sh builds what this needs, and calls it.
        """;

    private static readonly string[] DefaultParts =
    [
        "http-put", "http-get", "listing", "transactions", "client-put", "client-get", "slow-sync", "typed-put",
        "typed-get", "ask-put", "ask-get", "cluster", "persist-single", "persist-standbys", "persist-bare",
        "entities-new", "entities-wake", "entities-snapshot", "entities-followed", "sharded", "transfers",
        "queue-one-shard", "queue-spread", "round-trips",
    ];

    private static readonly string[] AllParts =
    [
        .. DefaultParts, "request-put", "request-get", "start", "idle", "sizes-events", "sizes-snapshots",
        "sizes-wake", "sizes-many", "collections-build", "six-nodes",
        "models-indexes", "models-unique", "models-wait", "models-rebuild",
        .. CollectionsPart.Workloads.Select(workload => $"collections-{workload.Step}"),
    ];

    public int Rounds { get; private init; } = 3;

    public TimeSpan Time { get; private init; } = TimeSpan.FromSeconds(3);

    public TimeSpan WarmUp { get; private init; } = TimeSpan.FromSeconds(18);

    /// <summary>Null leaves each workload its own numbers of callers.</summary>
    public int[]? Clients { get; private init; }

    /// <summary>The current build, and the earlier one if there is one.</summary>
    public IReadOnlyList<Build> Builds { get; private init; } = [Build.Current];

    public bool HasPeers { get; private init; } = true;

    public string? Kahuna { get; private init; }

    public string? Marten { get; private init; }

    /// <summary>The numbers of values in the collections.</summary>
    public int[] Values { get; private init; } = [10_000, 1_000_000];

    /// <summary>The environment variables for the programs that store collections.</summary>
    public (string Name, string Value)[] OfCollections { get; private init; } = [];

    /// <summary>The SVG file to write, or null for none.</summary>
    public string? Chart { get; private init; }

    /// <returns>Null if the arguments are not valid.</returns>
    public static PeersOptions? Read(string[] arguments)
    {
        PeersOptions? options = new([]);
        for (var at = 0; at < arguments.Length && options is not null; at++)
        {
            options = PartsOf(arguments[at]) is { Length: > 0 } parts
                ? options with { Parts = [.. options.Parts, .. parts] }
                : options.With(arguments[at], arguments.ElementAtOrDefault(++at) ?? "");
        }

        options = options is { Parts.Count: 0 } ? options with { Parts = DefaultParts } : options;
        var lacksKahuna = options is { HasPeers: true, Kahuna: null } && options.HasAny("typed", "ask", "request");
        return lacksKahuna ? null : options;
    }

    /// <param name="names">Parts, or their first words.</param>
    public bool HasAny(params string[] names) => names.SelectMany(PartsOf).Any(Parts.Contains);

    public Task RunIfAnyAsync(Func<Task> run, params string[] names) => HasAny(names) ? run() : Task.CompletedTask;

    private static string[] PartsOf(string name) => name switch
    {
        "embedded" => [.. PartsOf("typed"), .. PartsOf("ask")],
        "commits" =>
        [
            "transactions", "round-trips", "collections-transfer", "collections-ten", "collections-hot",
            "collections-unique", "six-nodes",
        ],
        "goals" =>
        [
            "http-put", "listing", "slow-sync", .. PartsOf("embedded"), .. PartsOf("persist"), "entities-new",
            "entities-wake", "entities-snapshot", "transfers", "round-trips",
        ],
        _ => [.. AllParts.Where(part => part == name || part.Split('-')[0] == name)],
    };

    private static TimeSpan Seconds(string text) => TimeSpan.FromSeconds(Number(text));

    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private PeersOptions? With(string option, string value) => option switch
    {
        "--rounds" when Number(value) > 0 => this with { Rounds = Number(value) },
        "--seconds" when Number(value) > 0 => this with { Time = Seconds(value) },
        "--warm-up" when Number(value) > 0 => this with { WarmUp = Seconds(value) },
        "--clients" when value.Split(',').All(count => Number(count) > 0) =>
            this with { Clients = [.. value.Split(',').Select(Number)] },
        "--before" when Build.Earlier(value) is { } earlier => this with { Builds = [Build.Current, earlier] },
        "--peers" when value is "yes" or "no" => this with { HasPeers = value == "yes" },
        "--kahuna" when value.Length > 0 => this with { Kahuna = value },
        "--marten" when value.Length > 0 => this with { Marten = value },
        "--values" when value.Split(',').All(count => Number(count) >= 1_000) =>
            this with { Values = [.. value.Split(',').Select(Number).Distinct().Order()] },
        "--text" when Number(value) > 0 =>
            this with { OfCollections = [.. OfCollections, (DocumentLoad.TextBytesVariable, value)] },
        "--cache" when value.Length > 0 =>
            this with { OfCollections = [.. OfCollections, (JournalNode.CacheVariable, value)] },
        "--chart" when value.Length > 0 => this with { Chart = value },
        _ => null,
    };
}
