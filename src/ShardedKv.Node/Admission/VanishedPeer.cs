using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ShardedKv.Node.Admission;

/// <summary>Tells from Linux's <c>tcp_info</c> whether the other end of a connection has gone without closing it.
/// </summary>
/// <remarks>A short <c>TCP_USER_TIMEOUT</c> would also disconnect a client that is there but does not read for a
/// moment. Such a client still acknowledges what arrives.</remarks>
internal static class VanishedPeer
{
    private const int SilentMillisecondsMin = 5_000;

    /// <summary>On a fast network the fourth retransmission comes three seconds after the first attempt.</summary>
    private const int RetransmissionsMin = 4;

    public static bool IsAtOtherEndOf(Socket socket)
    {
        const int tcp = 6, tcpInfo = 11;
        const int retransmissionsAt = 2, sinceSentAt = 44, sinceAcknowledgedAt = 56;

        Span<byte> info = stackalloc byte[sinceAcknowledgedAt + sizeof(uint)];
        if (socket.GetRawSocketOption(tcp, tcpInfo, info) < info.Length)
        {
            return false;
        }

        var sinceSent = MemoryMarshal.Read<uint>(info[sinceSentAt..]);
        var sinceAcknowledged = MemoryMarshal.Read<uint>(info[sinceAcknowledgedAt..]);
        return info[retransmissionsAt] >= RetransmissionsMin
            && sinceAcknowledged >= SilentMillisecondsMin && sinceAcknowledged > sinceSent;
    }
}
