using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Actors;

/// <summary>
/// Registers <see cref="ShardedKvExtension"/> with an actor system. List this type in <c>akka.extensions</c> to start
/// the node together with the system.
/// </summary>
public sealed class ShardedKvExtensionProvider : ExtensionIdProvider<ShardedKvExtension>
{
    /// <inheritdoc />
    public override ShardedKvExtension CreateExtension(ExtendedActorSystem system)
    {
        AkkaVersions.Require();
        return new(system);
    }
}
