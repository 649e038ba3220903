using Akka.Actor;

namespace ShardedKv.Actors;

/// <summary>Registers <see cref="ShardedKvExtension"/> with an actor system; also for <c>akka.extensions</c>.</summary>
public sealed class ShardedKvExtensionProvider : ExtensionIdProvider<ShardedKvExtension>
{
    /// <inheritdoc />
    public override ShardedKvExtension CreateExtension(ExtendedActorSystem system) => new(system);
}
