using System.Collections.Immutable;
using Akka.Configuration;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting;

/// <summary>What is around a node when it starts.</summary>
/// <param name="Address"><c>host:port</c> of its actor system.</param>
/// <param name="FindDirectory">Finds the data directory from the settings' directory and node name, if any.</param>
/// <param name="NameIn">The node's name that a data directory has; null: it is new.</param>
internal sealed record Surroundings(
    string Machine,
    string Address,
    bool HasCluster,
    Func<string?, string?, string> FindDirectory,
    Func<string, string?> NameIn);

/// <summary>A node's name, place and first nodes: as the settings have them, or else what does for one machine.</summary>
/// <param name="Nodes">For <c>sharded-kv.bootstrap.nodes</c>.</param>
/// <param name="Search">How the others are found; null: <paramref name="Nodes"/> names them.</param>
internal sealed record NodePlan(string Node, string DataDirectory, ImmutableArray<string> Nodes, KvBootstrap.OfSearch? Search = null)
{
    public const string NamePath = "sharded-kv.node.name";

    /// <param name="settings">All of the actor system's.</param>
    /// <exception cref="SettingsException">Something has to be said that no default can know.</exception>
    public static NodePlan Of(Config settings, KvBootstrap? bootstrap, Surroundings around)
    {
        ImmutableArray<string> named = settings.HasPath("sharded-kv.bootstrap.nodes") ? [.. settings.GetStringList("sharded-kv.bootstrap.nodes")] : [];
        var hasDnsName = Text(settings, "bootstrap.dns-name") is not null;
        if (hasDnsName && bootstrap is not null)
        {
            throw new SettingsException(
                DnsBootstrap.NamePath, "cannot be combined with ShardedKvOptions.Bootstrap; remove one of them");
        }

        var isReadOnly = Text(settings, "node.read-only")?.ToUpperInvariant() is "ON" or "TRUE" or "YES";
        if (isReadOnly && named.IsEmpty && !hasDnsName && bootstrap is null or KvBootstrap.OfOne)
        {
            throw new SettingsException(
                "ShardedKvOptions.Bootstrap",
                "must find the cluster's other nodes, because a read-only node cannot run alone. "
                + "Use KvBootstrap.Nodes, FromCluster or FromDiscovery");
        }

        var isNamed = !named.IsEmpty || hasDnsName;
        if (!isNamed)
        {
            CheckUnnamed(bootstrap, around);
        }

        var name = Text(settings, "node.name") is { } text ? SettingsReader.Name(NamePath, text).Value : null;
        var directory = around.FindDirectory(Text(settings, "node.data-directory"), name);
        var node = name ?? around.NameIn(directory) ?? NameAt(around.Address, named) ?? DefaultName(around);
        return isNamed ? new NodePlan(node, directory, named)
            : new NodePlan(node, directory, [$"{node}@{around.Address}"], bootstrap as KvBootstrap.OfSearch);
    }

    private static void CheckUnnamed(KvBootstrap? bootstrap, Surroundings around)
    {
        // Each member would begin a store of its own, and nobody would notice before data is missing.
        if (bootstrap is null && around.HasCluster)
        {
            throw new SettingsException(
                "ShardedKvOptions.Bootstrap",
                "must be set when Akka.Cluster is used. Use KvBootstrap.FromCluster(nodes: "
                + "3) with the number of members at the first start, or KvBootstrap.Alone if this is the only node");
        }

        if (bootstrap is KvBootstrap.OfNodes)
        {
            throw new SettingsException(
                "ShardedKvOptions.Bootstrap", "is empty; list each bootstrap node as \"name@host:port\"");
        }
    }

    private static string? Text(Config settings, string key) => settings.GetString($"sharded-kv.{key}", "").Trim() is { Length: > 0 } text ? text : null;

    private static string? NameAt(string address, ImmutableArray<string> named) =>
        named.FirstOrDefault(node => node.EndsWith($"@{address}", StringComparison.OrdinalIgnoreCase)) is { } self ? self[..self.IndexOf('@', StringComparison.Ordinal)] : null;

    private static string DefaultName(Surroundings around) =>
        DefaultNodeName.Of(around.Machine, around.Address[(around.Address.LastIndexOf(':') + 1)..]);
}
