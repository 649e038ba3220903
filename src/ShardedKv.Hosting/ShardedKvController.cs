using Akka.Hosting;

namespace ShardedKv.Hosting;

/// <summary>
/// The key of the store's <see cref="Actors.ShardedKvExtension.Controller"/> in the <see cref="ActorRegistry"/> of a
/// node. Inject an <see cref="IRequiredActor{TActor}"/> of this type. This class is only a marker, not an actor.
/// </summary>
public sealed class ShardedKvController
{
    private ShardedKvController()
    {
    }
}
