using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Links;

/// <summary>
/// An actor system setup that replaces TCP as the transport between the store's nodes. The test kit supplies one for
/// each node of an in-memory test cluster; pass it on unchanged.
/// </summary>
public sealed class LinkSetup : Setup
{
    internal LinkSetup(Func<ILinkTransport> create, Standstill standstill) => (Create, Standstill) = (create, standstill);

    /// <summary>Called once for each node that starts.</summary>
    internal Func<ILinkTransport> Create { get; }

    internal Standstill Standstill { get; }

    /// <summary>What the system was made with, or else TCP, unless Akka.Remote has transport adapters.</summary>
    /// <exception cref="Settings.SettingsException">The files for TLS cannot be used.</exception>
    internal static ILinkTransport TransportOf(ActorSystem system, LinkSettings settings, ILoggingAdapter log) =>
        system.Settings.Setup.Get<LinkSetup>() is { HasValue: true, Value: var setup } ? setup.Create()
        : system is ExtendedActorSystem extended && RemoteSystems.HasRemoting(extended)
            && ClassicTransport.HasAdapters(system.Settings.Config) ? new RemotingLinks(extended)
        : new TcpLinks(settings, log);
}
