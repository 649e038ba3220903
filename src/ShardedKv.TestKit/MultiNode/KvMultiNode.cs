using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.Settings;
using ShardedKv.TestKit.Clusters;

namespace ShardedKv.TestKit;

/// <summary>
/// Runs one node of the store in a multi-node test, in which each node is a process and the ports are only known once
/// all of them run. <c>KvMultiNodeSpec</c> is built on it; use it directly with other test runners.
/// </summary>
public sealed class KvMultiNode : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly Config _identity;
    private ActorSystem _system;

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

        // The spec's own settings come first.
        var own = system.Settings.Config;
        var directory = own.GetString("sharded-kv.node.data-directory", "") is { Length: > 0 } given
            ? given
            : Path.Combine(_folder.Path, "data");
        var bootstrap = own.GetStringList("sharded-kv.bootstrap.nodes", []) is { Count: > 0 } listed
            ? listed
            : nodes.Select(node => $"{node.Key}@{node.Value.Host}:{node.Value.Port}");
        _identity = ConfigurationFactory.ParseString($$"""
            sharded-kv {
              node.name = "{{(own.GetString("sharded-kv.node.name", "") is { Length: > 0 } named ? named : name)}}"
              node.data-directory = "{{directory.Replace('\\', '/')}}"
              bootstrap.nodes = ["{{string.Join("\", \"", bootstrap)}}"]
            }
            """);
        (_system, Extension) = (system, Start(system));
    }

    /// <summary>The store in this process's actor system, or in its newest one after a <see cref="Restart"/>.</summary>
    public ShardedKvExtension Extension { get; private set; }

    /// <summary>Starts the node again, with its name and its data.</summary>
    /// <param name="system">A new actor system at the address of the earlier one.</param>
    /// <exception cref="InvalidOperationException">The earlier actor system has not terminated.</exception>
    public void Restart(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        (_system, Extension) = _system.WhenTerminated.IsCompleted
            ? (system, Start(system))
            : throw new InvalidOperationException(
                "The node is still running. Terminate its actor system, and wait for WhenTerminated.");
    }

    /// <summary>
    /// Deletes this node's data. Call it after the actor system has terminated. A later test deletes the data of a
    /// process that was killed.
    /// </summary>
    public void Dispose() => _folder.Dispose();

    private ShardedKvExtension Start(ActorSystem system)
    {
        DecidedSettings.Override(system, _identity);
        return ShardedKvExtension.Get(system);
    }
}
