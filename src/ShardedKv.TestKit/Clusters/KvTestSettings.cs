using Akka.Configuration;
using ShardedKv.Actors;

namespace ShardedKv.TestKit.Clusters;

/// <summary>The settings of a node in a <see cref="KvTestCluster"/>. What the options have goes before the defaults, and what makes it a node of this cluster before both.</summary>
internal static class KvTestSettings
{
    /// <param name="nodes">The number of voting nodes. A node with a higher index is read-only.</param>
    /// <param name="folder">Of the cluster: each node has its data below it.</param>
    public static Config Of(int index, int nodes, string folder, KvTestClusterOptions options)
    {
        var directory = Path.Combine(folder, KvTestNode.NameOf(index)).Replace('\\', '/');
        return ConfigurationFactory.ParseString($$"""
            # A node that is killed does nothing in order.
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
            akka.coordinated-shutdown.exit-clr = off
            sharded-kv {
              node { name = {{KvTestNode.NameOf(index)}}, data-directory = "{{directory}}" }
              {{(index < nodes ? "" : "node.read-only = on")}}
              bootstrap.nodes = [{{Bootstrap(nodes)}}]
            }
            """)
            .WithFallback(index < nodes ? Config.Empty : options.ReadOnlyConfig)
            .WithFallback(options.Config)
            .WithFallback(ConfigurationFactory.ParseString($$"""
                akka.loglevel = WARNING
                sharded-kv {
                  shards = {{options.Shards}}
                  groups = {{options.Groups}}
                  # Nodes find each other sooner after a cut.
                  peer { hello-interval = 250ms, silence-max = 2s }
                }
                """))
            .WithFallback(ShardedKvExtension.DefaultConfig());
    }

    private static string Bootstrap(int nodes) => string.Join(", ", Enumerable.Range(0, nodes).Select(node => $"\"{KvTestNode.NameOf(node)}@{KvTestNode.AddressOf(node)}\""));
}
