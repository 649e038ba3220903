using Akka.Actor.Setup;

namespace ShardedKv.Hosting;

/// <summary>Says that a test runs the application by itself. The actor system then forms a cluster of one, and runs the
/// store's only node, whichever other nodes the application would look for.</summary>
internal sealed class TestNode : Setup;
