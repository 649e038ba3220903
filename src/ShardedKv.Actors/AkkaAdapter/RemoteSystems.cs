using Akka.Actor;
using Akka.Remote;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Akka.Remote's provider, and the random number (UID) that it gives each actor system.</summary>
/// <remarks>A UID is an <c>int</c> in Akka.NET 1.5 and a <c>long</c> in 1.6. The store always uses a <c>long</c>.
/// </remarks>
internal static class RemoteSystems
{
    public static bool HasRemoting(ExtendedActorSystem system) => system.Provider is IRemoteActorRefProvider;

    public static long UidOf(ActorSystem system) => AddressUidExtension.Uid(system);

    public static long UidOf(QuarantinedEvent quarantined) => quarantined.Uid;

    /// <summary>Tells this system's subscribers, such as Akka.Cluster, that another one is gone for good.</summary>
    public static void PublishQuarantine(ActorSystem system, Address other, long uid) =>
        system.EventStream.Publish(new QuarantinedEvent(other, checked((int)uid)));

    /// <summary>Ends the connection to another actor system. The next one may be made after a pause.</summary>
    /// <remarks>A quarantine without a UID refuses nothing for good.</remarks>
    public static void Disconnect(ExtendedActorSystem system, Address other) =>
        (system.Provider as IRemoteActorRefProvider)?.Quarantine(other, null);
}
