using Akka.Actor.Setup;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence;

/// <summary>Makes the plugins use a given store instead of the actor system's own node or client node.</summary>
/// <param name="store">For example a <c>KvTestRegion</c> in a test. The plugins do not dispose it.</param>
public sealed class KvPersistenceSetup(IKvStore store) : Setup
{
    public IKvStore Store { get; } = store ?? throw new ArgumentNullException(nameof(store));
}
