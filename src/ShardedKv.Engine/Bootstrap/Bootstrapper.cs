using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Creates a new cluster from the bootstrap nodes that the settings list. Each of those nodes runs one instance.
/// </summary>
/// <remarks>
/// <para>Only the first listed node creates the cluster, and only when all listed nodes are reachable and belong to no
/// cluster. It saves the <see cref="BootstrapRecord"/> before it sends it, and the other nodes save the record that
/// they receive. Once set, <see cref="Record"/> never changes.</para>
/// <para>The class does no I/O and is not thread-safe. After the constructor and after each input, call
/// <see cref="TryNextEffect"/> until it returns false, and perform the effects in order.</para>
/// </remarks>
internal sealed class Bootstrapper
{
    private readonly NodeRecord self;
    private readonly ImmutableArray<NodeName> named;
    private readonly ClusterId candidate;
    private readonly bool restoresOnStart;
    private readonly SortedDictionary<NodeName, NodeHello> reachable = [];
    private readonly Queue<BootstrapEffect> effects = [];
    private BootstrapRecord? persisting;
    private readonly Dictionary<NodeName, string> refused = [];
    private bool hasReportedExistingCluster;

    /// <param name="self">This node, with the incarnation of its data directory.</param>
    /// <param name="named">The bootstrap nodes, in the same order on every node. The first one creates the
    /// cluster.</param>
    /// <param name="kept">The record in this node's data directory, or null if it has none.</param>
    /// <param name="candidate">The ID to use if this node creates the cluster. The caller chooses it at random.</param>
    /// <exception cref="ArgumentException">The list is empty, or names a node twice.</exception>
    public Bootstrapper(NodeRecord self, ImmutableArray<NodeName> named, BootstrapRecord? kept, ClusterId candidate)
        : this(self, named, kept, candidate, restoresOnStart: false)
    {
    }

    /// <param name="restoresOnStart">True if this node's settings ask for a new cluster to begin with a
    /// restore.</param>
    internal Bootstrapper(
        NodeRecord self, ImmutableArray<NodeName> named, BootstrapRecord? kept, ClusterId candidate,
        bool restoresOnStart)
    {
        if (named.IsDefaultOrEmpty || named.Distinct().Count() != named.Length)
        {
            throw new ArgumentException(
                "Name at least one bootstrap node, and name each node only once.", nameof(named));
        }

        this.self = self;
        this.named = named;
        this.candidate = candidate;
        this.restoresOnStart = restoresOnStart;
        if (kept is not null)
        {
            Restart(kept);
        }
        else
        {
            MakeCluster();
        }
    }

    /// <summary>The record that is durable on this node. It is null until the node belongs to a cluster.</summary>
    public BootstrapRecord? Record { get; private set; }

    internal bool IsPersisting => persisting is not null;

    private bool IsFirst => named[0] == self.Name;

    /// <summary>
    /// Handles a hello from a reachable peer. Call it for every hello; the newest one replaces earlier ones.
    /// </summary>
    public void PeerSeen(NodeHello hello)
    {
        if (hello.Node.Name == self.Name)
        {
            return;
        }

        reachable[hello.Node.Name] = hello;
        if (Record is null)
        {
            MakeCluster();
        }
        else
        {
            HandleMemberHello(Record, hello);
        }
    }

    public void PeerLost(NodeName peer) => reachable.Remove(peer);

    /// <summary>
    /// Handles a record that a peer has sent. A node without a record validates and saves it. A duplicate is ignored,
    /// and a conflicting record is refused.
    /// </summary>
    public void BootstrapReceived(NodeName from, BootstrapRecord record)
    {
        if ((Record ?? persisting) is { } here)
        {
            if (!here.Equals(record))
            {
                Refuse(
                    from,
                    $"{from} sent a different bootstrap record, for cluster {record.Cluster}; "
                    + $"this node belongs to cluster {here.Cluster}");
            }

            return;
        }

        if (IsFirst || from != named[0])
        {
            Refuse(
                from,
                $"{from} sent a bootstrap record, but only the first bootstrap node, {named[0]}, creates the cluster");
        }
        else if (record.Find(self.Name) is not { } member)
        {
            Refuse(
                from,
                $"the bootstrap record from {from} does not list {self.Name}; "
                + "use the same sharded-kv.bootstrap.nodes on all nodes");
        }
        else if (member.Incarnation != self.Incarnation)
        {
            // The first node sends the record only to the data directory that it names. This copy was still on its way
            // when that directory was lost, and the node now joins as a new one.
            return;
        }
        else if (!record.Members.Select(each => each.Name).SequenceEqual(named))
        {
            Refuse(
                from,
                $"the bootstrap record from {from} lists different nodes than this node's settings; "
                + "use the same sharded-kv.bootstrap.nodes on all nodes");
        }
        else
        {
            Persist(record);
        }
    }

    /// <summary>Call when the record of the last <see cref="PersistBootstrap"/> is durable.</summary>
    public void Persisted()
    {
        Invariant.Holds(
            persisting is not null && Record is null, "a bootstrap record is persisted once, and only on request");
        Record = persisting;
        persisting = null;
        effects.Enqueue(new Bootstrapped(Record));

        // Peers learn of the cluster only now. If the first node sent the record and then crashed before saving it, it
        // would create a second cluster.
        foreach (var hello in reachable.Values)
        {
            HandleMemberHello(Record, hello);
        }
    }

    public bool TryNextEffect([NotNullWhen(true)] out BootstrapEffect? effect) => effects.TryDequeue(out effect);

    private static string Wiped(NodeName node) =>
        $"{node} has a different data directory than when the cluster was created, "
        + "so it has lost its votes and could vote twice; remove it from the cluster, then let it join as a new node";

    private void Restart(BootstrapRecord kept)
    {
        if (kept.Find(self.Name) is not { } member)
        {
            Refuse(self.Name, $"the bootstrap record in the data directory does not list {self.Name}");
        }
        else if (member.Incarnation != self.Incarnation)
        {
            Refuse(self.Name, Wiped(self.Name));
        }
        else
        {
            Record = kept;
            effects.Enqueue(new Bootstrapped(kept));
        }
    }

    private void MakeCluster()
    {
        if (!IsFirst || persisting is not null)
        {
            return;
        }

        var members = ImmutableArray.CreateBuilder<BootstrapMember>(named.Length);
        var restores = restoresOnStart;
        foreach (var name in named)
        {
            var node = self;
            if (name != self.Name)
            {
                if (!reachable.TryGetValue(name, out var hello))
                {
                    return;
                }

                if (hello.Cluster is { } cluster)
                {
                    if (!hasReportedExistingCluster)
                    {
                        hasReportedExistingCluster = true;
                        effects.Enqueue(new ClusterIsThere(name, cluster));
                    }

                    return;
                }

                if (hello.Node.IsReadOnly)
                {
                    Refuse(
                        name,
                        $"{name} is a read-only node, which cannot found a cluster; "
                        + "remove it from sharded-kv.bootstrap.nodes on all nodes");
                    return;
                }

                node = hello.Node;
                restores |= hello.RestoresOnStart;
            }

            members.Add(new BootstrapMember(
                name, node.Incarnation, new ReplicaId(members.Count + 1), node.Address, node.HttpAddress)
            {
                Zone = node.Zone,
            });
        }

        Persist(new BootstrapRecord(candidate, members.MoveToImmutable()) { RestoresOnStart = restores });
    }

    /// <summary>
    /// Sends the record to a bootstrap node that lacks it, if this is the first node, and refuses one that belongs to
    /// another cluster.
    /// </summary>
    /// <remarks>
    /// A peer with a different incarnation has lost the data directory that the record names, and is ignored here. The
    /// meta group admits it as a new node, and the record does not change.
    /// </remarks>
    private void HandleMemberHello(BootstrapRecord record, NodeHello hello)
    {
        if (record.Find(hello.Node.Name) is not { } member || member.Incarnation != hello.Node.Incarnation)
        {
            return;
        }

        if (hello.Cluster is null)
        {
            if (IsFirst)
            {
                effects.Enqueue(new SendBootstrap(hello.Node.Name, record));
            }
        }
        else if (hello.Cluster != record.Cluster)
        {
            Refuse(
                hello.Node.Name,
                $"{hello.Node.Name} belongs to cluster {hello.Cluster}, "
                + $"but this node belongs to cluster {record.Cluster}");
        }
    }

    private void Persist(BootstrapRecord record)
    {
        persisting = record;
        effects.Enqueue(new PersistBootstrap(record));
    }

    private void Refuse(NodeName about, string reason)
    {
        if (refused.GetValueOrDefault(about) != reason)
        {
            refused[about] = reason;
            effects.Enqueue(new RefuseBootstrap(reason));
        }
    }
}
