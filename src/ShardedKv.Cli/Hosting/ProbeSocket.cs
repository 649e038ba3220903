using System.Net.Sockets;
using System.Text;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Hosting;

/// <summary>A Unix socket on which a node tells processes of its own machine whether it is live and ready.</summary>
/// <remarks>
/// <para>A check over HTTP would have to know the node's port and scheme, which can come from any file or option. It
/// would also need a client certificate if the node requires one, and the node's own is not always accepted as such.
/// </para>
/// <para>The node reads nothing. It writes a line on its liveness and then one on its readiness, each of which is
/// empty or gives the reason for a failure. It serves one connection at a time.</para>
/// </remarks>
internal sealed class ProbeSocket : IDisposable
{
    private const int WaitingProbesMax = 16;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    private readonly Socket _listener = NewSocket();

    private ProbeSocket()
    {
    }

    /// <exception cref="SocketException">The path is in use, or its directory is missing or read-only.</exception>
    /// <exception cref="IOException">The socket that a killed node has left cannot be deleted.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public static ProbeSocket Listen(string path, Func<string?> restartReason, Func<Task<string?>> unreadyReason)
    {
        DeleteIfAbandoned(path);
        var probes = new ProbeSocket();
        try
        {
            probes._listener.Bind(new UnixDomainSocketEndPoint(path));
            probes._listener.Listen(WaitingProbesMax);
        }
        catch
        {
            probes.Dispose();
            throw;
        }

        _ = probes.ServeAsync(restartReason, unreadyReason);
        return probes;
    }

    /// <returns>Why the node is not live, or not ready if that is asked for; null if it is.</returns>
    /// <exception cref="SocketException">No node listens there.</exception>
    /// <exception cref="IOException">The node closed the connection before it had answered.</exception>
    public static async Task<string?> AskAsync(string path, bool asksReadiness, CancellationToken cancellation)
    {
        using var socket = NewSocket();
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
        using var reader = new StreamReader(new NetworkStream(socket));
        var line = await reader.ReadLineAsync(cancellation).ConfigureAwait(false);
        if (asksReadiness)
        {
            line = await reader.ReadLineAsync(cancellation).ConfigureAwait(false);
        }

        return line is "" ? null : line ?? throw new IOException("The connection was closed");
    }

    /// <summary>Also deletes the socket's file.</summary>
    public void Dispose() => _listener.Dispose();

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static void DeleteIfAbandoned(string path)
    {
        if (OperatingSystem.IsWindows() || UnixFiles.StatusOf(path) is not { IsSocket: true })
        {
            return;
        }

        using var socket = NewSocket();
        try
        {
            socket.Blocking = false;
            socket.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.ConnectionRefused)
        {
            Patiently.Delete(path);
        }
    }

    private static byte[] LineOf(string? reason) => Encoding.UTF8.GetBytes($"{reason?.ReplaceLineEndings(" ")}\n");

    private async Task ServeAsync(Func<string?> restartReason, Func<Task<string?>> unreadyReason)
    {
        while (!_listener.SafeHandle.IsClosed)
        {
            try
            {
                using var probe = await _listener.AcceptAsync().ConfigureAwait(false);
                await probe.SendAsync(LineOf(restartReason())).ConfigureAwait(false);
                await probe.SendAsync(LineOf(await unreadyReason().ConfigureAwait(false))).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                // The probe has left, the node is stopping, or the process lacks a file descriptor for now.
                await Task.Delay(RetryPause).ConfigureAwait(false);
            }
        }
    }
}
