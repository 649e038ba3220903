using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Discovery;

/// <summary>Finds the addresses of the nodes' actor systems under <c>sharded-kv.bootstrap.dns-name</c>.</summary>
/// <remarks>Akka.Remote drops a message that is not sent to the very address that its recipient announces. DNS returns
/// IP addresses, so every node has to announce one.</remarks>
internal sealed class DnsContacts
{
    private readonly DnsBootstrap _dns;
    private readonly NameResolver _resolver;
    private readonly ILoggingAdapter _log;
    private readonly AddressFamily _family;

    /// <summary>Null on a client, which DNS does not list.</summary>
    private readonly IPEndPoint? _self;

    private string? _logged;

    private DnsContacts(ActorSystem system, DnsBootstrap dns, AddressFamily family, IPEndPoint? self)
    {
        (_dns, _family, _self) = (dns, family, self);
        _resolver = system.Settings.Setup.Get<NameResolver>().GetOrElse(NameResolver.Machine);
        _log = Logging.GetLogger(system, typeof(DnsContacts));
    }

    /// <returns>Null if no DNS name is set.</returns>
    /// <exception cref="SettingsException">The other nodes could not reach this one by its IP address.</exception>
    public static FormationOptions? ForNode(ExtendedActorSystem system, DnsBootstrap? dns)
    {
        if (dns is null)
        {
            return null;
        }

        if (system.Provider.DefaultAddress is not { Host: { } host, Port: { } port })
        {
            throw new SettingsException(
                "akka.actor.provider", $"is local, but {DnsBootstrap.NamePath} needs remote or cluster");
        }

        if (!IPAddress.TryParse(host, out var address) || IsWildcard(address))
        {
            throw new SettingsException(
                ClassicTransport.PublicHostPath,
                $"this node announces '{host}', but the other nodes know it by the IP address that {dns.Name} "
                + "resolves to; set this to that address");
        }

        var contacts = new DnsContacts(system, dns, address.AddressFamily, new IPEndPoint(address, port));
        return new FormationOptions(dns.RequireNodeCount(), contacts.LookUpAsync);
    }

    /// <returns>Null if no DNS name is set.</returns>
    /// <exception cref="SettingsException">The nodes' port is not known.</exception>
    public static FormationOptions? ForClient(ExtendedActorSystem system, DnsBootstrap? dns)
    {
        if (dns is { IsService: false, Port: null })
        {
            throw new SettingsException(
                DnsBootstrap.NamePath, $"a client needs the nodes' port too, such as \"{dns.Name}:9080\"");
        }

        var family = IPAddress.TryParse(system.Provider.DefaultAddress.Host, out var own)
            ? own.AddressFamily
            : AddressFamily.InterNetwork;
        return dns is null
            ? null
            : new FormationOptions(dns.NodeCount ?? 1, new DnsContacts(system, dns, family, null).LookUpAsync);
    }

    public static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <exception cref="IOException">The answer is of no use. The message appears in the node's health.</exception>
    private async Task<IReadOnlyList<string>> LookUpAsync(CancellationToken cancellation)
    {
        IPEndPoint[] found;
        try
        {
            found = _dns.IsService
                ? await ServicesAsync(cancellation).ConfigureAwait(false)
                : await AddressesAsync(_dns.Name, _dns.Port ?? _self!.Port, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is SocketException or DnsClient.DnsResponseException)
        {
            throw Unresolved(failure.Message);
        }

        string[] contacts = [.. Usable(found).Select(node => $"{node}").Distinct().Order(StringComparer.Ordinal)];
        Log(contacts);
        return contacts;
    }

    private async Task<IPEndPoint[]> AddressesAsync(string host, int port, CancellationToken cancellation)
    {
        var addresses = await _resolver.AddressesAsync(host, cancellation).ConfigureAwait(false);
        return [.. addresses.Select(address => new IPEndPoint(address, port))];
    }

    private async Task<IPEndPoint[]> ServicesAsync(CancellationToken cancellation)
    {
        var targets = await _resolver.ServicesAsync(_dns.Name, cancellation).ConfigureAwait(false);
        var found = await Task.WhenAll(targets.Take(DnsBootstrap.NodesMax).Select(TryAsync)).ConfigureAwait(false);
        return targets.Length > 0 && found.All(addresses => addresses.Length == 0)
            ? throw Unresolved($"its SRV records name hosts without an address, such as {targets[0].Host}")
            : [.. found.SelectMany(addresses => addresses)];

        // The record of a dead node can outlive its host's name, and must not hide the other nodes.
        async Task<IPEndPoint[]> TryAsync(DnsEndPoint target)
        {
            try
            {
                return await AddressesAsync(target.Host, target.Port, cancellation).ConfigureAwait(false);
            }
            catch (SocketException)
            {
                return [];
            }
        }
    }

    /// <summary>A node with both an IPv4 and an IPv6 address is listed twice, but answers at only one.</summary>
    private IEnumerable<IPEndPoint> Usable(IPEndPoint[] found)
    {
        if (found.Length == 0)
        {
            throw Unresolved("it has no addresses");
        }

        var usable = Array.FindAll(found, node => node.AddressFamily == _family);
        if (_self is null)
        {
            return (usable.Length > 0 ? usable : found).Take(DnsBootstrap.NodesMax);
        }

        if (usable.Length == 0
            || (IPAddress.IsLoopback(_self.Address) && !usable.Any(node => IPAddress.IsLoopback(node.Address))))
        {
            throw new IOException(
                $"{_dns.Name} resolves to addresses such as {found[0].Address}, which cannot reach this node at "
                + $"{_self.Address}; set {ClassicTransport.HostPath} to this node's address in their network");
        }

        return usable.Take(DnsBootstrap.NodesMax);
    }

    private IOException Unresolved(string reason) => new(
        $"{_dns.Name} does not resolve ({reason}); check {DnsBootstrap.NamePath}, "
        + "and that DNS lists the nodes before they are ready");

    /// <summary>A node that is not listed can still join, because it calls the others.</summary>
    private void Log(string[] contacts)
    {
        var text = string.Join(", ", contacts);
        if (Interlocked.Exchange(ref _logged, text) == text)
        {
            return;
        }

        if (_self is null || contacts.Contains($"{_self}"))
        {
            _log.Info("{0} resolves to {1}", _dns.Name, text);
        }
        else
        {
            _log.Warning(
                "{0} resolves to {1}, but not to this node's address, {2}. If that lasts, check DNS and {3}",
                _dns.Name, text, _self, ClassicTransport.Section);
        }
    }
}
