namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Persistent actors at three embedded nodes beside Akka.Persistence.Sql on PostgreSQL.</summary>
internal static class EntitiesPart
{
    public const string BareJournal = "the bare journal";

    /// <summary>Their goals are ratios to PostgreSQL with standbys, with 1, 32 and 256 callers.</summary>
    public static readonly (string Part, string Step, string Name, double[]? Goals)[] Workloads =
    [
        ("persist-standbys", "persist", Goal.Persist, [2, 3, 3]),
        ("entities-new", "new", "A new entity: recover, and persist once", [2, 4, 4]),
        ("entities-wake", "wake", "Wake an entity from a snapshot and ten events", [5, 10, 10]),
        ("entities-snapshot", "snapshot", "Persist, and save a snapshot", [2, 3, 5]),
        ("entities-followed", "followed", "Persist, while a query by tag follows", null),
        ("sizes-events", "large-events", "Persist 10 KB", null),
        ("sizes-snapshots", "large-snapshots", "Persist, and save a snapshot of 1 MB", null),
        ("sizes-wake", "large-wake", "Wake an entity from a snapshot of 1 MB and ten events", null),
        ("sizes-many", "many", "Wake one of very many entities, and persist once", null),
    ];

    public static async Task RunAsync(PeersOptions options, TestFolder folder, Rounds rounds)
    {
        using Started<EmbeddedNodes> ours = [];
        using Started<LoadProcess> standbys = [];
        await ours.AddEachAsync(
            options.Builds, build => EmbeddedNodes.StartAsync(build, folder.Sub($"entities-{build.Name}")));
        if (options.HasPeers && Workloads.Any(workload => options.HasAny(workload.Part)))
        {
            await standbys.AddAsync(Goal.PostgresWithStandbys, () => Build.Current.StartAsync(["postgresql", "2"]));
        }

        foreach (var (part, step, name, _) in Workloads)
        {
            if (!options.HasAny(step == "persist" ? "persist" : part))
            {
                continue;
            }

            var fills = step switch
            {
                "wake" or "large-wake" => 1,
                "many" => Math.Max(1, options.Values[^1] / EntityLoad.FilledAtOnce),
                _ => 0,
            };
            for (var left = fills; left > 0; left--)
            {
                await ours.ForEachAsync(nodes => nodes.First.DoAsync($"entities-fill-{step}"));
                await standbys.ForEachAsync(peer => peer.DoAsync($"entities-fill-{step}"));
            }

            using Started<LoadProcess> single = [];
            using Started<EmbeddedNodes> bare = [];
            if (step == "persist" && options.HasPeers && options.HasAny("persist-single"))
            {
                await single.AddAsync(Goal.Postgres, () => Build.Current.StartAsync(["postgresql", "0"]));
            }

            if (step == "persist" && options.HasAny("persist-bare"))
            {
                await bare.AddAsync(
                    BareJournal, () => EmbeddedNodes.StartAsync(Build.Current, folder.Sub("bare"), "bare-member"));
            }

            var (operation, title) = ($"entities-{step}", name.Replace(
                "very many", $"{fills * EntityLoad.FilledAtOnce:n0}", StringComparison.Ordinal));
            await rounds.MeasureAsync(
                options.Clients ?? CollectionsPart.Callers,
                [new(title, ours.As((build, nodes) => nodes.As(build, operation)))],
                [
                    .. standbys.Concat(single).Select(peer => peer.Store.As(peer.Name, operation)),
                    .. bare.As((peer, nodes) => nodes.As(peer, operation)),
                ]);
        }
    }

    /// <summary>The entities are in three processes, and the callers in the first.</summary>
    public static async Task RunShardedAsync(PeersOptions options, TestFolder folder, Rounds rounds)
    {
        using Started<EmbeddedNodes> ours = [];
        using Started<LoadProcess> peers = [];
        await ours.AddEachAsync(
            options.Builds,
            build => EmbeddedNodes.StartAsync(build, folder.Sub($"sharded-{build.Name}"), "sharded-member"));
        if (options.HasPeers)
        {
            await peers.AddAsync(Goal.PostgresWithStandbys, () => Build.Current.StartAsync(["sharded-postgresql"]));
        }

        await rounds.MeasureAsync(
            options.Clients ?? CollectionsPart.Callers,
            [new("Persist in sharded entities", ours.As((build, nodes) => nodes.As(build, "entities-sharded")))],
            peers.As((name, peer) => peer.As(name, "entities-sharded")));
    }
}
