using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.TestKit.Clusters;

namespace ShardedKv.TestKit;

/// <summary>
/// Runs one node of the store in a multi-node test, in which each node is a process and the ports are only known once
/// all of them run. <c>KvMultiNodeSpec</c> is built on it; use it directly with other test runners.
/// </summary>
public sealed class KvMultiNode : IDisposable
{
    private readonly TestFolder _folder = new();

    /// <summary>Starts the node with a temporary data directory.</summary>
    /// <param name="system">This process's actor system, which must have Akka.Remote enabled.</param>
    /// <param name="name">This node's name, which must be a key of <paramref name="nodes"/>.</param>
    /// <param name="nodes">
    /// The names of all nodes with the addresses of their actor systems. Pass the same on every node.
    /// </param>
    /// <exception cref="ArgumentException"><paramref name="name"/> is not in <paramref name="nodes"/>.</exception>
    public KvMultiNode(ActorSystem system, string name, IReadOnlyDictionary<string, Address> nodes)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(nodes);
        if (!nodes.ContainsKey(name))
        {
            throw new ArgumentException(
                $"{name} is not one of the nodes {string.Join(", ", nodes.Keys)}.", nameof(name));
        }

        // The store reads its settings when it starts.
        system.Settings.InjectTopLevelFallback(ConfigurationFactory.ParseString($$"""
            sharded-kv {
              node { name = "{{name}}", data-directory = "{{Path.Combine(_folder.Path, "data").Replace('\\', '/')}}" }
              bootstrap.nodes = [{{string.Join(", ", nodes.Select(node => $"\"{node.Key}@{node.Value.Host}:{node.Value.Port}\""))}}]
            }
            """));
        Extension = ShardedKvExtension.Get(system);
    }

    /// <summary>The store in this process's actor system.</summary>
    public ShardedKvExtension Extension { get; }

    /// <summary>
    /// Deletes this node's data. Call it after the actor system has terminated. A later test deletes the data of a
    /// process that was killed.
    /// </summary>
    public void Dispose() => _folder.Dispose();
}
