using System.Net.Sockets;

namespace ShardedKv.Actors.Links;

/// <summary>Sets socket options without which a connection still works. Older systems, emulators and sandboxes each
/// lack some, and do not agree on the error for that.</summary>
internal static class SocketTuning
{
    public static void TrySet(this Socket socket, SocketOptionLevel level, SocketOptionName name, int value) =>
        Try(() => socket.SetSocketOption(level, name, value));

    /// <summary>Sets a TCP option by the number that Linux has for it. Does nothing on other systems.</summary>
    public static void TrySetOnLinux(this Socket socket, int option, int value)
    {
        if (OperatingSystem.IsLinux())
        {
            Try(() => socket.SetRawSocketOption((int)ProtocolType.Tcp, option, BitConverter.GetBytes(value)));
        }
    }

    private static void Try(Action set)
    {
        try
        {
            set();
        }
        catch (SocketException)
        {
            // If the connection itself has failed, its next read or write reports that.
        }
    }
}
