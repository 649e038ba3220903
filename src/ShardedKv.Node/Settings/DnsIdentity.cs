using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Discovery;
using ShardedKv.Actors.Settings;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Node.Settings;

/// <summary>
/// Takes a node's name and IP address from its machine, so that nodes which find each other by DNS can share one file.
/// </summary>
/// <remarks>A machine with several addresses is refused. Choosing the one that DNS lists would make the start depend on
/// whether DNS lists the node yet.</remarks>
internal static class DnsIdentity
{
    private const string NodeName = "sharded-kv.node.name";
    private const string Listened = ClassicTransport.HostPath;
    private const string Announced = ClassicTransport.PublicHostPath;

    /// <summary>A data directory keeps its node's name, because a recreated container has a new host name.</summary>
    public static Config WithName(Config config, string directory)
    {
        if (config.GetString(NodeName, "").Length > 0)
        {
            return config;
        }

        var name = DataDirectory.NodeIn(directory)?.Value
            ?? DefaultNodeName.Of(Environment.MachineName, ClassicTransport.AnnouncedPort(config));
        return config.WithText(NodeName, name);
    }

    /// <summary>Makes the node announce an IP address in place of a wildcard or a host name.</summary>
    /// <exception cref="NodeSettingsException">The address is not clear, or the certificate lacks it.</exception>
    public static Config WithAddress(Config config, NameResolver resolver)
    {
        var path = config.GetString(Announced, "").Length > 0 ? Announced : Listened;
        var host = config.GetString(path);
        if (!IPAddress.TryParse(host, out var address))
        {
            var family = ClassicTransport.PrefersIPv6(config)
                ? AddressFamily.InterNetworkV6
                : AddressFamily.InterNetwork;
            address = Single(path, host, OwnAddressesOf(path, host, resolver), family);
            config = config.WithText(path, $"{address}");
        }
        else if (DnsContacts.IsWildcard(address))
        {
            var family = address.AddressFamily;
            address = Single(path, host, resolver.OwnAddresses().Where(own => own.AddressFamily == family), family);
            config = config.WithText(Announced, $"{address}");
        }

        CheckCertificate(config, address);
        return config;
    }

    /// <summary>DNS can still have the address that the host had before, which another node may have now.</summary>
    private static IEnumerable<IPAddress> OwnAddressesOf(string path, string host, NameResolver resolver)
    {
        try
        {
            var own = resolver.OwnAddresses();
            return resolver.AddressesAsync(host, CancellationToken.None).GetAwaiter().GetResult()
                .Where(address => IPAddress.IsLoopback(address) || own.Contains(address));
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            throw Refusal(path, $"'{host}' cannot be resolved ({failure.Message})");
        }
    }

    /// <summary>Loopback and the other address family count only if there is nothing else.</summary>
    private static IPAddress Single(string path, string host, IEnumerable<IPAddress> addresses, AddressFamily family)
    {
        var best = addresses.Distinct()
            .Where(address => !address.IsIPv6LinkLocal && address.GetAddressBytes() is not [169, 254, _, _])
            .GroupBy(address => (IPAddress.IsLoopback(address), address.AddressFamily != family))
            .MinBy(kind => kind.Key)?.ToArray() ?? [];
        return best switch
        {
            [var only] => only,
            [] => throw Refusal(path, $"'{host}' stands for no address of this machine"),
            _ => throw Refusal(
                path, $"'{host}' stands for several addresses ({string.Join(", ", best.AsEnumerable())})"),
        };
    }

    private static NodeSettingsException Refusal(string path, string problem) => new(
        $"{path}: {problem}. Set it to the IP address under which {DnsBootstrap.NamePath} lists this node.");

    private static void CheckCertificate(Config config, IPAddress address)
    {
        if (TlsSettings.Read(new SettingsReader(config, TlsSettings.Section)) is { ChecksHostNames: true } tls
            && !new CertificateFiles(tls, NoLogger.Instance).Current.Own.MatchesHostname($"{address}"))
        {
            throw new NodeSettingsException(
                $"{TlsSettings.Section}.check-host-names: the other nodes connect to {address}, but this node's "
                + "certificate does not name that address. Add it to the certificate, or turn the check off.");
        }
    }
}
