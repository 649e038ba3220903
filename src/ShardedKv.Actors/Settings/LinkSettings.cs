using System.Net;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;

namespace ShardedKv.Actors.Settings;

/// <summary>Where this node takes the other nodes' links, and what they are told; settings section <c>sharded-kv.links</c>. What is not set there follows Akka.Remote.</summary>
internal sealed record LinkSettings
{
    public const string Section = "sharded-kv.links";

    /// <summary>From the remoting port to the links', upwards, or downwards where no port is left above.</summary>
    public const int PortDistance = 1_000;

    /// <summary>To listen on: an IP address or a name of this machine.</summary>
    public required string Host { get; init; }

    /// <summary>The port to listen on; 0 takes any free one.</summary>
    public required int Port { get; init; }

    /// <summary>The settings name the port, and people may have opened it: no other one will do.</summary>
    public required bool IsPortFixed { get; init; }

    public required string PublicHost { get; init; }

    /// <summary>The port that other nodes connect to; null: the one that is listened on.</summary>
    public required int? PublicPort { get; init; }

    /// <summary>Null: what goes over the links is not encrypted.</summary>
    public required TlsSettings? Tls { get; init; }

    /// <summary>Whether the links admit only holders of a node's certificate.</summary>
    public bool IsMutualTlsRequired => Tls is { Mode: TlsMode.Require };

    /// <param name="running">The actor system's address, if it is running.</param>
    /// <exception cref="SettingsException">A value is missing or out of range.</exception>
    public static LinkSettings Read(Config config, Address? running = null)
    {
        var read = new SettingsReader(config, Section);
        var host = HostOf(read, "host");
        var publicHost = HostOf(read, "public-host");
        var port = PortOf(read, "port", min: 0);

        // If it is not known where Akka.Remote listens, only this machine is let in.
        var remoting = ClassicTransport.AddressesOf(config, running)
            ?? (Host: $"{IPAddress.Loopback}", Port: 0, PublicHost: "");
        return new LinkSettings
        {
            Host = host ?? remoting.Host,
            Port = port ?? DefaultPort(remoting.Port),
            IsPortFixed = port > 0,
            PublicHost = publicHost ?? Reachable(host) ?? Reachable(remoting.PublicHost) ?? Reachable(remoting.Host) ?? $"{IPAddress.Loopback}",
            PublicPort = PortOf(read, "public-port", min: 1),
            Tls = TlsSettings.Read(new SettingsReader(config, TlsSettings.Section)),
        };
    }

    /// <param name="remoting">0: any.</param>
    public static int DefaultPort(int remoting) =>
        remoting == 0 ? 0 : remoting + PortDistance <= IPEndPoint.MaxPort ? remoting + PortDistance : remoting - PortDistance;

    private static string? HostOf(SettingsReader read, string key) => read.Text(key) switch
    {
        "" => null,
        var text when Uri.CheckHostName(text) != UriHostNameType.Unknown => text,
        var text => throw new SettingsException(
            read.Path(key), $"'{text}' is not an IP address or a host name; the port has a separate setting"),
    };

    private static int? PortOf(SettingsReader read, string key, int min) => read.Text(key) == "auto" ? null : read.Int(key, min, IPEndPoint.MaxPort);

    /// <summary>Nobody connects to the address that stands for all of a machine's own.</summary>
    private static string? Reachable(string? host) =>
        string.IsNullOrEmpty(host) || (IPAddress.TryParse(host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any))) ? null : host;
}
