using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Settings;
using ShardedKv.Hosting.Discovery;

namespace ShardedKv.Hosting;

/// <summary>
/// Specifies how nodes find each other to form a cluster. Use the same value on all nodes, including those that join
/// later.
/// </summary>
/// <remarks>
/// <para>
/// Nodes can come back at new addresses, even all at once. While a node is missing, the others keep asking Akka.Cluster
/// or Akka.Discovery: twice a second at first, and at least every 5 s. Otherwise they ask every 5 s for five minutes
/// and then once a minute, to notice a second cluster.
/// </para>
/// <para>
/// With a fixed list, host names are resolved again for each connection. Running nodes and client nodes follow the
/// replacement of the listed nodes, but a new one needs a list with at least one current member.
/// </para>
/// </remarks>
public abstract class KvBootstrap
{
    private const int NodesMax = 1_000;

    private protected KvBootstrap()
    {
    }

    /// <summary>
    /// The node forms a cluster by itself, which other nodes can join later. This is the default, unless the actor
    /// system runs Akka.Cluster.
    /// </summary>
    public static KvBootstrap Alone { get; } = new OfOne();

    /// <summary>Uses a fixed list of founding nodes. The cluster forms when all of them are running.</summary>
    /// <param name="nodes">
    /// Each node as <c>name@host:port</c>, with the address of its actor system, in the same order on every node. A
    /// node that finds its own address in the list takes its name from there.
    /// </param>
    public static KvBootstrap Nodes(params IEnumerable<string> nodes)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        return new OfNodes([.. nodes]);
    }

    /// <summary>
    /// Uses the members of Akka.Cluster. The store's cluster forms when <paramref name="nodes"/> members have found
    /// each other, or when more than half of them have and no other has appeared for 10 seconds.
    /// </summary>
    /// <param name="nodes">
    /// The number of members with data at the first start, from 1 to 1,000 and the same on all nodes. Never state too
    /// few, or two sides of a network partition could each form a cluster.
    /// </param>
    /// <param name="role">Only members with this role store data. Null means all members.</param>
    public static KvBootstrap FromCluster(int nodes, string? role = null) =>
        new OfSearch(role, (system, isClient) => ClusterContacts.Of(system, Stated(nodes), role, isClient));

    /// <summary>
    /// Uses Akka.Discovery to find the nodes, for example through its configuration, DNS or Kubernetes. The cluster
    /// forms when <paramref name="nodes"/> nodes have found each other, or when more than half of them have and no
    /// other has appeared for 10 seconds.
    /// </summary>
    /// <param name="service">The name of the service to look up.</param>
    /// <param name="nodes">
    /// The number of nodes at the first start, from 1 to 1,000 and the same on all nodes. Never state too few, or two
    /// sides of a network partition could each form a cluster.
    /// </param>
    /// <param name="portName">
    /// The name of Akka.Remote's port, if the service has several ports. If discovery returns no port, this node's own
    /// port number is used.
    /// </param>
    /// <param name="method">The discovery method. Null uses <c>akka.discovery.method</c>.</param>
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

    internal sealed class OfSearch(string? role, Func<ActorSystem, bool, FormationOptions> begin) : KvBootstrap
    {
        /// <summary>The role of those members of Akka.Cluster that have data; null: all have, or nodes are found in another way.</summary>
        public string? Role => role;

        /// <exception cref="SettingsException">Nobody could be found this way.</exception>
        public FormationOptions Begin(ActorSystem system, bool isClient) => begin(system, isClient);
    }
}
