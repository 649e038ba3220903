using System.Net.Sockets;
using Akka.Actor;
using Akka.Discovery;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting.Discovery;

/// <summary>What Akka.Discovery finds under a service's name.</summary>
internal static class ServiceContacts
{
    private static readonly TimeSpan LookUpMax = TimeSpan.FromSeconds(5);

    /// <param name="method">As <c>akka.discovery</c> has its section; null: the one that <c>akka.discovery.method</c> names.</param>
    /// <exception cref="SettingsException">There is no such method, or no Akka.Remote.</exception>
    public static FormationOptions Of(ActorSystem system, int total, string service, string? portName, string? method)
    {
        if (((ExtendedActorSystem)system).Provider.DefaultAddress.Port is not { } ownPort)
        {
            throw new SettingsException(
                "ShardedKvOptions.Bootstrap",
                "uses discovery to find nodes, but this node cannot connect to them without remoting: "
                + "call WithRemoting or WithClustering");
        }

        var discovery = Open(system, method);
        var lookup = portName is null ? new Lookup(service) : new Lookup(service, portName, "tcp");
        return new FormationOptions(total, async _ =>
        {
            var resolved = await discovery.Lookup(lookup, LookUpMax).ConfigureAwait(false);

            // Akka.Remote takes only what is sent to the very address that a node gives as its own, and that is its IP address where names are looked up.
            return [.. resolved.Addresses.Select(target => $"{HostOf(target)}:{target.Port ?? ownPort}")];
        });
    }

    private static string HostOf(ServiceDiscovery.ResolvedTarget target) => target.Address switch
    {
        null => target.Host,
        { AddressFamily: AddressFamily.InterNetworkV6 } address => $"[{address}]",
        var address => address.ToString(),
    };

    private static ServiceDiscovery Open(ActorSystem system, string? method)
    {
        try
        {
            var discovery = Akka.Discovery.Discovery.Get(system);
            return method is null ? discovery.Default : discovery.LoadServiceDiscovery(method);
        }
        catch (Exception refused) when (refused is ArgumentException or Akka.Configuration.ConfigurationException or InvalidOperationException)
        {
            throw new SettingsException("akka.discovery", $"cannot be used: {refused.Message} Set akka.discovery.method to config or to the method of a package that you have added");
        }
    }
}
