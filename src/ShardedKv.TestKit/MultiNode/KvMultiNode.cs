using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;

namespace ShardedKv.TestKit;

/// <summary>The store in one actor system of a multi-node test, where the nodes are processes and their ports are known only once all of them run. What <c>KvMultiNodeSpec</c> stands on; use it
/// by itself with another test runner.</summary>
public sealed class KvMultiNode : IDisposable
{
    private readonly TestFolder _folder = new();

    /// <summary>Starts the store.</summary>
    /// <param name="system">Of this process; with Akka.Remote.</param>
    /// <param name="name">This node's among <paramref name="nodes"/>.</param>
    /// <param name="nodes">All that form the cluster, with the addresses of their actor systems. The same for each of them.</param>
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

    /// <summary>Deletes this node's data. Call it once the actor system has ended; what a killed process leaves goes with a later test.</summary>
    public void Dispose() => _folder.Dispose();
}
