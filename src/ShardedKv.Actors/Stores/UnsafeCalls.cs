using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Health;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Stores;

/// <summary>Warns, in the log and in health, of ordinary calls of Akka.NET that are unsafe beside the store. It cannot
/// change what those calls have started, and a program that makes them must still run. Thread-safe.</summary>
internal sealed class UnsafeCalls(ExtendedActorSystem system)
{
    private readonly ConcurrentDictionary<string, EntityMapping> _mappings = new();
    private volatile IReadOnlyList<HostingRegion> _regions = [];
    private volatile HealthFinding[] _findings = [];

    public IReadOnlyList<HealthFinding> Findings => _findings;

    /// <summary>Called for each region whose entities run next to their data, before it starts.</summary>
    public EntityMapping Add(string typeName, Func<string, string> shardOf) => _mappings[typeName] = new(shardOf);

    /// <inheritdoc cref="MemberStore.Regions"/>
    public Dictionary<string, Dictionary<string, string>?> Regions() => _regions.DistinctBy(region => region.TypeName)
        .ToDictionary(region => region.TypeName, region => _mappings.GetValueOrDefault(region.TypeName)?.Samples());

    /// <summary>Called now and then, by one caller.</summary>
    /// <param name="others">What other members have last said.</param>
    public void Look(IReadOnlyList<MemberStore> others)
    {
        _regions = [.. ClusterActors.Regions(system)];
        HealthFinding[] findings = [.. WithoutLease(), .. RememberedTooEarly(), .. MappedDifferently(others)];
        foreach (var found in findings.ExceptBy(_findings.Select(known => known.Text), finding => finding.Text))
        {
            Logging.GetLogger(system, typeof(UnsafeCalls)).Warning("{0}", found);
        }

        _findings = findings;
    }

    /// <param name="plugin">The path of a journal's settings. It is empty for the default journal.</param>
    public static bool IsOurJournal(Config config, string? plugin)
    {
        plugin = plugin is "" ? config.GetString("akka.persistence.journal.plugin", "") : plugin;
        return plugin is { Length: > 0 }
            && config.GetString($"{plugin}.class", "").StartsWith("ShardedKv.", StringComparison.Ordinal);
    }

    private static IEnumerable<HealthFinding> Warn(
        string code, IEnumerable<string> names, string text, string remedy) =>
        string.Join(", ", names.Order(StringComparer.Ordinal)) is { Length: > 0 } named
            ? [HealthWords.Finding(code, HealthWords.Warning, $"{text}: {named}", remedy)]
            : [];

    private IEnumerable<HealthFinding> WithoutLease() =>
        !system.Settings.Config.GetBoolean("sharded-kv.failover.enabled") ? [] : Warn(
            "lease-missing",
            ClusterActors.SingletonsWithoutLease(system)
                .Concat(_regions.Where(region => !region.HasLease).Select(region => region.TypeName)),
            "these singletons or shard regions have no lease, so they keep running on a member that is cut off, "
                + "beside their successors",
            "Give them the lease KvLease.Membership, which they get unless their settings or use-lease override it.");

    private IEnumerable<HealthFinding> RememberedTooEarly() => Warn(
        "remembered-entities",
        _regions.Where(region => !_mappings.ContainsKey(region.TypeName))
            .Where(region => IsOurJournal(system.Settings.Config, region.RemembersIn))
            .Select(region => region.TypeName),
        "these shard regions remember their entities in the store but do not wait for it, so a member that joins the "
            + "store late can lose their messages",
        "Start them with WithShardRegionNearStore, under a new name or after all members have stopped.");

    private IEnumerable<HealthFinding> MappedDifferently(IReadOnlyList<MemberStore> others) => Warn(
        "entities-mapped-twice",
        _regions.Select(region => region.TypeName).Where(name => others.Any(other => Differs(name, other))),
        "members assign these entities to different shards, so an entity can run on two members at once",
        "Stop all members that have one of the two key functions, or give the new shard region another name.");

    private bool Differs(string typeName, MemberStore other) =>
        other.Regions is { } regions && regions.TryGetValue(typeName, out var samples)
        && (_mappings.GetValueOrDefault(typeName) is { } own
            ? samples is null || own.Differs(samples)
            : samples is not null);
}
