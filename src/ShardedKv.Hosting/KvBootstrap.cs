using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Gatherings;
using ShardedKv.Actors.Settings;
using ShardedKv.Hosting.Discovery;

namespace ShardedKv.Hosting;

/// <summary>How the first nodes of a cluster find each other. The same on all nodes. A node that comes later finds the cluster the same way and joins it.</summary>
public abstract class KvBootstrap
{
    private const int NodesMax = 1_000;

    private protected KvBootstrap()
    {
    }

    /// <summary>This node is a cluster by itself, and others can join it. What a node does that is told nothing and has no Akka.Cluster.</summary>
    public static KvBootstrap Alone { get; } = new OfOne();

    /// <summary>The first nodes by name and address. They form the cluster once all of them are there.</summary>
    /// <param name="nodes"><c>name@host:port</c> of each one's actor system, in the same order on every node. A node whose own address is among them takes its name from here.</param>
    public static KvBootstrap Nodes(params IEnumerable<string> nodes)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        return new OfNodes([.. nodes]);
    }

    /// <summary>The members of Akka.Cluster. They form the cluster of the store once <paramref name="nodes"/> of them have found each other, or more than half and nobody has come for 10 s.</summary>
    /// <param name="nodes">So many members there are at the first start, the same on all. Stated too low, two halves that do not see each other could each begin.</param>
    /// <param name="role">Only members with this role have data. Null: all.</param>
    public static KvBootstrap FromCluster(int nodes, string? role = null) =>
        new OfSearch(role, (system, isClient) => ClusterContacts.Of(system, Stated(nodes), role, isClient));

    /// <summary>Nodes that Akka.Discovery finds, by its own settings, DNS or Kubernetes. They begin as with <see cref="FromCluster"/>.</summary>
    /// <param name="nodes">As with <see cref="FromCluster"/>.</param>
    /// <param name="portName">Of the port of Akka.Remote, where a service has several. Without a port from discovery it is this node's own.</param>
    /// <param name="method">Another than <c>akka.discovery.method</c> names.</param>
    public static KvBootstrap FromDiscovery(string service, int nodes, string? portName = null, string? method = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(service);
        return new OfSearch(null, (system, _) => ServiceContacts.Of(system, Stated(nodes), service, portName, method));
    }

    private static int Stated(int nodes) => nodes is >= 1 and <= NodesMax
        ? nodes
        : throw new SettingsException(
            "ShardedKvOptions.Bootstrap",
            $"expects {nodes} nodes at the first start, but the number must be 1 to {NodesMax}");

    internal sealed class OfOne : KvBootstrap;

    internal sealed class OfNodes(ImmutableArray<string> nodes) : KvBootstrap
    {
        public ImmutableArray<string> Named => nodes;
    }

    internal sealed class OfSearch(string? role, Func<ActorSystem, bool, GatheringOptions> begin) : KvBootstrap
    {
        /// <summary>The role of those members of Akka.Cluster that have data; null: all have, or nodes are found in another way.</summary>
        public string? Role => role;

        /// <exception cref="SettingsException">Nobody could be found this way.</exception>
        public GatheringOptions Begin(ActorSystem system, bool isClient) => begin(system, isClient);
    }
}
