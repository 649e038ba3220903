using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>Builds the identity that a node or client node sends in its hellos.</summary>
internal static class NodeIdentity
{
    /// <summary>Builds the identity of a client node, which accepts no connections.</summary>
    public static PeerIdentity OfClient(ShardedKvSettings settings, ActorSystem system, ILinkTransport links) =>
        new(settings.Node, new DirectoryId(Guid.NewGuid()), null, AddressOf(system, links), "") { IsClient = true };

    /// <param name="links">The transport of the node's links, or null if it has none.</param>
    public static PeerIdentity Of(
        ShardedKvSettings settings, DataDirectory directory, ActorSystem system, ILinkTransport? links) =>
        new(settings.Node, directory.Incarnation, directory.Cluster, AddressOf(system, links), settings.HttpAddress)
        {
            Zone = settings.Zone,
            LinkAddress = links?.Address ?? "",
            IsReadOnly = settings.IsReadOnly,
            IsTemporary = settings.IsReadOnly && settings.IsTemporary,
            RestoresOnStart = settings.StartRestore.Choice is not null,
        };

    private static string AddressOf(ActorSystem system, ILinkTransport? links)
    {
        var remoting = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return remoting.Host is null ? links?.NodeAddress ?? "" : $"{remoting.Host}:{remoting.Port}";
    }
}
