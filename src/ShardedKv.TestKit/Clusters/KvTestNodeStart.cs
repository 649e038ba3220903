using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using ShardedKv.Actors.Links;

namespace ShardedKv.TestKit;

/// <summary>
/// Everything that <see cref="KvTestClusterOptions.CreateSystem"/> needs to create the actor system of one node.
/// </summary>
/// <remarks>
/// With Akka.Hosting, call <c>AddHocon(start.Config, HoconAddMode.Prepend)</c> and <c>AddSetup(start.Links)</c> on the
/// builder.
/// </remarks>
/// <param name="Index">The node's zero-based index.</param>
/// <param name="SystemName">The name to give the actor system.</param>
/// <param name="Config">
/// The node's whole configuration, including <see cref="KvTestClusterOptions.Config"/> and the store's defaults.
/// </param>
/// <param name="Links">The setup that connects the node to the in-memory network.</param>
public sealed record KvTestNodeStart(int Index, string SystemName, Config Config, LinkSetup Links)
{
    /// <summary><see cref="Config"/> and <see cref="Links"/> combined, for <c>ActorSystem.Create</c>.</summary>
    public ActorSystemSetup Setup => BootstrapSetup.Create().WithConfig(Config).And(Links);
}
