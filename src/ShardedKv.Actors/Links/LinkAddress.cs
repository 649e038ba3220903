using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Links;

/// <summary>Where a node's links are taken, as the nodes tell each other: <c>host:port</c>, an IPv6 address in brackets.</summary>
internal readonly record struct LinkAddress(string Host, int Port)
{
    /// <exception cref="LinkException">The text has another form.</exception>
    public static LinkAddress Parse(string text)
    {
        var colon = text.LastIndexOf(':');
        var host = colon < 1 ? "" : text[..colon];
        if (host is ['[', .. var inner, ']'])
        {
            host = inner;
        }

        return Uri.CheckHostName(host) != UriHostNameType.Unknown
            && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and <= IPEndPoint.MaxPort
            ? new LinkAddress(host, port)
            : throw new LinkException(
                $"'{text}' is not a valid link address (host:port). "
                + $"Check public-host and public-port in that node's {LinkSettings.Section}.");
    }

    public override string ToString() =>
        IPAddress.TryParse(Host, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]:{Port}" : $"{Host}:{Port}";
}
