using System.Net;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>The settings and addresses of Akka.Remote's classic TCP transport.</summary>
/// <remarks>
/// A running actor system's address comes from its provider. The settings are for the time before the system runs, and
/// for what the provider does not tell: the host and port that the transport listens on.
/// </remarks>
internal static class ClassicTransport
{
    public const string Section = "akka.remote.dot-netty.tcp";
    public const string UdpSection = "akka.remote.dot-netty.udp";
    public const string EnabledPath = "akka.remote.enabled-transports";
    public const string HostPath = $"{Section}.hostname";
    public const string PortPath = $"{Section}.port";
    public const string PublicHostPath = $"{Section}.public-hostname";
    public const string FrameSizePath = $"{Section}.maximum-frame-size";

    /// <summary>With Akka.Remote's default, a second process on Linux can listen on the same port. An instance that
    /// was started twice would then pass for a restart of the running one, and get that one downed.</summary>
    public const string PortIsNotShared = $"{Section}.tcp-reuse-addr = off";

    /// <summary>Listens on any free port of the loopback address, and announces that.</summary>
    public const string OnFreeLocalPort =
        $$"""{{Section}} { hostname = "127.0.0.1", port = 0, public-hostname = "", public-port = 0 }""";

    private const string AdaptersPath = $"{Section}.applied-adapters";

    /// <summary>The host that an actor system with these settings will tell others to connect to.</summary>
    public static string AnnouncedHost(Config config) => Announced(config, "hostname");

    /// <summary>The port that an actor system with these settings will tell others to connect to.</summary>
    public static string AnnouncedPort(Config config) => Announced(config, "port");

    public static bool PrefersIPv6(Config config) => config.GetString($"{Section}.dns-use-ipv6", "") is "on" or "true";

    public static bool HasAdapters(Config config) =>
        config.HasPath(AdaptersPath) && config.GetStringList(AdaptersPath).Count > 0;

    public static bool UsesTls(Address address) => address.Protocol.Contains(".ssl.", StringComparison.Ordinal);

    /// <summary>The settings that make an actor system listen at this address.</summary>
    public static string SettingsFor(IPEndPoint address) =>
        $"{Section} {{ hostname = \"{address.Address}\", port = {address.Port} }}";

    /// <summary>Where the first enabled transport listens, and the host that it announces, which may be empty.</summary>
    /// <param name="running">The provider's address. Null if the actor system has not been created yet.</param>
    /// <returns>Null without remoting, and for a transport that has no such settings.</returns>
    /// <exception cref="SettingsException">The port is out of range.</exception>
    public static (string Host, int Port, string PublicHost)? AddressesOf(Config config, Address? running)
    {
        var section = config.HasPath(EnabledPath) ? config.GetStringList(EnabledPath).FirstOrDefault() : Section;
        if (section is null || !config.HasPath($"{section}.hostname") || !config.HasPath($"{section}.port"))
        {
            return null;
        }

        // Akka.Remote takes an empty host for all of the machine's addresses.
        var host = config.GetString($"{section}.hostname", "").Trim();
        return (
            host.Length == 0 ? $"{IPAddress.Any}" : host,
            new SettingsReader(config, section).Int("port", 0, IPEndPoint.MaxPort),
            (running?.Host?.Trim('[', ']') ?? config.GetString($"{section}.public-hostname", "")).Trim());
    }

    private static string Announced(Config config, string key)
    {
        var announced = config.GetString($"{Section}.public-{key}", "");
        return announced is "" or "0" ? config.GetString($"{Section}.{key}", "") : announced;
    }
}
