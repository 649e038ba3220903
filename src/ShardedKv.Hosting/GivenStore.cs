using Akka.Actor.Setup;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting;

/// <summary>A store that a test has put in the place of the application's node or client node.</summary>
internal sealed class GivenStore(IKvStore store) : Setup
{
    public IKvStore Store => store;
}
