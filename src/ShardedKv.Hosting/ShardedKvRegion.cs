using Akka.Hosting;

namespace ShardedKv.Hosting;

/// <summary>
/// The key of the store's region actor in the <see cref="ActorRegistry"/>. Inject an
/// <see cref="IRequiredActor{TActor}"/> of this type, and Ask its <c>ActorRef</c> a
/// <see cref="Core.Requests.KvRequest"/>. This class is only a marker, not an actor.
/// </summary>
public sealed class ShardedKvRegion
{
    private ShardedKvRegion()
    {
    }
}
