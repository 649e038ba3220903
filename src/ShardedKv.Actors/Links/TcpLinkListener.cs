using System.Net;
using System.Net.Sockets;
using Akka.Event;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Links;

/// <summary>Takes TCP connections until it is disposed; what goes wrong with one of them ends that one.</summary>
internal sealed class TcpLinkListener : IAsyncDisposable
{
    /// <summary>After a failure that the next try would meet again, such as no more files.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Socket _socket;
    private readonly Action<Socket> _take;
    private readonly SparseLog _log;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _accepting;

    private TcpLinkListener(Socket socket, Action<Socket> take, SparseLog log)
    {
        (_socket, _take, _log) = (socket, take, log);
        _accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_socket.LocalEndPoint!).Port;

    /// <param name="take">Owns the connection; must not wait.</param>
    /// <exception cref="LinkException">Nobody can listen there.</exception>
    public static TcpLinkListener Start(LinkSettings settings, ILoggingAdapter log, Action<Socket> take) =>
        Start(Bind(settings, log), log, take);

    /// <param name="socket">Listens already; it is closed with the listener.</param>
    /// <param name="take">Owns the connection; must not wait.</param>
    public static TcpLinkListener Start(Socket socket, ILoggingAdapter log, Action<Socket> take) =>
        new(socket, take, new SparseLog(log));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
        _socket.Dispose();
        _end.Dispose();
    }

    private static Socket Bind(LinkSettings settings, ILoggingAdapter log)
    {
        var address = AddressOf(settings.Host);
        try
        {
            return Bind(address, settings.Port);
        }
        catch (SocketException taken) when (!settings.IsPortFixed && taken.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            var socket = Bind(address, port: 0);
            log.Warning(
                "Listening for node links on port {0} until this node stops, "
                + "because port {1} on {2} is not available ({3}). To use a fixed port, set {4}.port to a free one.",
                ((IPEndPoint)socket.LocalEndPoint!).Port, settings.Port, address, taken.Message, LinkSettings.Section);
            return socket;
        }
        catch (SocketException failure)
        {
            throw new LinkException(
                $"Cannot listen for node links on port {settings.Port} of {address}: {failure.Message}. "
                + (failure.SocketErrorCode == SocketError.AddressNotAvailable
                    ? $"Set {LinkSettings.Section}.host to an address of this machine."
                    : $"Stop the program that uses the port, or set {LinkSettings.Section}.port to another one."),
                failure);
        }
    }

    public static Socket Bind(IPAddress address, int port, int backlog = int.MaxValue)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(new IPEndPoint(address, port));
            socket.Listen(backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Takes the IPv4 address of a name that has both kinds, as Akka.Remote takes it.</summary>
    private static IPAddress AddressOf(string host)
    {
        try
        {
            return IPAddress.TryParse(host, out var address) ? address : Dns.GetHostAddresses(host).MinBy(found => found.AddressFamily != AddressFamily.InterNetwork)!;
        }
        catch (SocketException failure)
        {
            throw new LinkException(
                $"Cannot resolve '{host}', the host to listen on for node links: {failure.Message}. "
                + $"Set {LinkSettings.Section}.host to an address of this machine.",
                failure);
        }
    }

    private async Task AcceptAsync()
    {
        // Connections that wait already must not keep the constructor from returning.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!_end.IsCancellationRequested)
        {
            try
            {
                Take(await _socket.AcceptAsync(_end.Token).ConfigureAwait(false));
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception failure)
            {
                _log.Warning($"Cannot accept a connection from a node: {failure.Message}. The node keeps trying.");
                await Task.Delay(Pause, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void Take(Socket socket)
    {
        try
        {
            _take(socket);
        }
        catch (Exception failure)
        {
            // Mostly it has ended already. A thread that cannot start must not end the listener either.
            socket.Dispose();

            // While the node stops, connections find its links disposed, and nothing is wrong.
            if (failure is not ObjectDisposedException)
            {
                _log.Warning($"A connection to the link port ended before it was set up: {failure.Message}");
            }
        }
    }
}
