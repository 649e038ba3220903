using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Remote.TestKit;
using ShardedKv.Cluster;

namespace ShardedKv.MultiNode.Tests;

/// <summary>Three processes of an application that runs on Akka.Cluster.</summary>
public sealed class ThreeShops : MultiNodeConfig
{
    public ThreeShops()
        : this(ConfigurationFactory.Empty)
    {
    }

    /// <param name="more">Further settings.</param>
    public ThreeShops(Config more)
    {
        First = Role("first");
        Second = Role("second");
        Third = Role("third");
        TestTransport = true;
        CommonConfig = ConfigurationFactory.ParseString(
            """
            akka {
              actor.provider = cluster
              testconductor.barrier-timeout = 60 s
              remote.flush-wait-on-shutdown = 200 ms
              cluster {
                gossip-interval = 200 ms
                leader-actions-interval = 200 ms
                periodic-tasks-initial-delay = 300 ms
                retry-unsuccessful-join-after = 1 s
              }
            }
            """).WithFallback(more);
    }

    public RoleName First { get; }

    public RoleName Second { get; }

    public RoleName Third { get; }

    /// <summary>The timeout is longer than the default, because the processes share a machine with other tests.
    /// </summary>
    public static ThreeShops WithFailover() => new(ConfigurationFactory.ParseString("sharded-kv.failover.timeout = 6s")
        .WithFallback(KvLease.Membership.Settings())
        .WithFallback(ClusterSingleton.DefaultConfig()));
}
