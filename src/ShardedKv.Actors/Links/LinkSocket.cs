using System.Net.Sockets;

namespace ShardedKv.Actors.Links;

/// <summary>What the system is told of a link's socket.</summary>
internal static class LinkSocket
{
    /// <summary>What the system takes from a link before it has sent the rest. Linux only.</summary>
    public const int UnsentBytesMax = 256 * 1024;

    public static void Prepare(Socket socket)
    {
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.NoDelay, 1);
        KeepAlive(socket);
        KeepUnsentLow(socket);
    }

    /// <summary>An end that vanished without a word is found within half a minute, also where nobody writes.</summary>
    private static void KeepAlive(Socket socket)
    {
        socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, 1);
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 4);
        socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 4);
    }

    /// <summary>What the system has taken and not sent yet stands before the next heartbeat. On a slow network that is megabytes, unless it is told to take little ahead.</summary>
    private static void KeepUnsentLow(Socket socket)
    {
        const int notSentLowAt = 25;
        socket.TrySetOnLinux(notSentLowAt, UnsentBytesMax);
    }
}
