using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>The settings of <c>akka.remote.dot-netty.tcp</c>, with the meaning that Akka.Remote gives them.</summary>
internal sealed class SocketSettings(Config config)
{
    private const int FrameBytesMin = 32_000;

    private readonly bool _noDelay = config.GetBoolean("tcp-nodelay", true);
    private readonly bool _keepAlive = config.GetBoolean("tcp-keepalive", true);
    private readonly int _sendBufferBytes = (int)(config.GetByteSize("send-buffer-size", null) ?? 0);
    private readonly int _receiveBufferBytes = (int)(config.GetByteSize("receive-buffer-size", null) ?? 0);

    public string Host { get; } = config.GetString("hostname", "") is { Length: > 0 } host ? host : $"{IPAddress.Any}";

    public int Port { get; } = config.GetInt("port");

    public string PublicHost => config.GetString("public-hostname", "") is { Length: > 0 } host ? host : Host;

    /// <summary>Null: the port that is listened on.</summary>
    public int? PublicPort { get; } = config.GetInt("public-port") is > 0 and var port ? port : null;

    /// <summary>Preferred where a name has addresses of both families.</summary>
    public AddressFamily Family { get; } =
        config.GetBoolean("dns-use-ipv6") ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;

    public int Backlog { get; } = config.GetInt("backlog", 4_096);

    public TimeSpan ConnectTimeMax { get; } = config.GetTimeSpan("connection-timeout", TimeSpan.FromSeconds(15));

    public int FrameBytesMax { get; } = config.GetByteSize("maximum-frame-size", null) is >= FrameBytesMin and var bytes
        ? (int)Math.Min(bytes, Array.MaxLength)
        : throw new ConfigurationException($"maximum-frame-size must be at least {FrameBytesMin} bytes");

    public bool IsBigEndian { get; } = config.GetString("byte-order", "little-endian").ToLowerInvariant() switch
    {
        "little-endian" => false,
        "big-endian" => true,
        var other => throw new ConfigurationException($"byte-order must be little-endian or big-endian, not {other}"),
    };

    public void Apply(Socket socket)
    {
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.NoDelay, _noDelay ? 1 : 0);
        socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, _keepAlive ? 1 : 0);
        if (_sendBufferBytes > 0)
        {
            socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.SendBuffer, _sendBufferBytes);
        }

        if (_receiveBufferBytes > 0)
        {
            socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.ReceiveBuffer, _receiveBufferBytes);
        }
    }
}
