using Akka.Actor;
using Akka.Configuration;

namespace ShardedKv.TestKit;

/// <summary>Options for a <see cref="KvTestCluster"/>. The defaults suit most tests.</summary>
public sealed class KvTestClusterOptions
{
    /// <summary>The name of every node's actor system. The default is <c>test</c>.</summary>
    public string SystemName { get; set; } = "test";

    /// <summary>
    /// HOCON for every node's actor system: the application's own settings, and any <c>sharded-kv</c> settings. It
    /// overrides the test cluster's settings.
    /// </summary>
    public Config Config { get; set; } = Config.Empty;

    /// <summary>
    /// The number of Raft groups that the cluster starts with: at least 1, and 3 by default. With as many groups as
    /// nodes, each node leads one.
    /// </summary>
    public int Groups { get; set; } = 3;

    /// <summary>The number of shards, which must be at least the number of groups. The default is 12.</summary>
    public int Shards { get; set; } = 12;

    /// <summary>
    /// The number of read-only nodes, which come after the other nodes: with three of those, the first read-only node
    /// has the index 3. The default is 0, and the limit is 16.
    /// </summary>
    public int ReadOnlyNodes { get; set; }

    /// <summary>
    /// HOCON for the read-only nodes alone, such as <c>sharded-kv.node.refuse-writes = on</c> or their zone. It
    /// overrides <see cref="Config"/>.
    /// </summary>
    public Config ReadOnlyConfig { get; set; } = Config.Empty;

    /// <summary>
    /// How long the cluster's methods wait before they throw <see cref="KvTestTimeoutException"/>. The default is 30
    /// seconds.
    /// </summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Creates a node's actor system at each start and restart. Replace it if <c>ActorSystem.Create</c> is not enough,
    /// for example to use Akka.Hosting. The system must use everything in the <see cref="KvTestNodeStart"/>. The
    /// cluster terminates it.
    /// </summary>
    public Func<KvTestNodeStart, Task<ActorSystem>> CreateSystem { get; set; } = start => Task.FromResult(ActorSystem.Create(start.SystemName, start.Setup));
}
