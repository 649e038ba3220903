using System.Net.Sockets;

namespace ShardedKv.Actors.Certificates;

/// <summary>Tells from the first bytes of a connection whether the other end has begun a TLS handshake.</summary>
/// <remarks>
/// A link begins with the letters SKVL, an HTTP request with its method, and Akka.Remote with the length of a short
/// frame. None of these looks like the header of a handshake record (RFC 8446 §5.1).
/// </remarks>
internal static class TlsOpening
{
    private const byte HandshakeRecord = 22;
    private const byte MajorVersion = 3;

    public static bool Matches(ReadOnlySpan<byte> first) =>
        first is [HandshakeRecord] or [HandshakeRecord, MajorVersion, ..];

    /// <summary>Waits for the first bytes, and leaves them in the socket.</summary>
    public static async Task<bool> ArrivesAtAsync(Socket socket, CancellationToken cancellation)
    {
        var first = new byte[2];
        var count = await socket.ReceiveAsync(first, SocketFlags.Peek, cancellation).ConfigureAwait(false);
        return Matches(first.AsSpan(0, count));
    }
}
