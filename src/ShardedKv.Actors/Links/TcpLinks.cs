using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Event;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Links;

/// <summary>Links over TCP, with TLS when the settings ask for it.</summary>
/// <remarks>The pipes stand on the socket itself: a read asks it for bytes, a flush hands them over and waits while the other end takes none. So no loop stands between
/// socket and caller, a connection holds no more than its caller has not consumed or flushed yet, and most flushes never leave the caller's thread.</remarks>
internal sealed class TcpLinks : ILinkTransport
{
    /// <summary>What one read takes at most, and a piece of what is written.</summary>
    public const int BufferBytes = 64 * 1024;

    /// <summary>Without a connection after so long nobody is there, or nobody who speaks TLS: a firewall may drop what it does not let through.</summary>
    public static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(5);

    private static readonly StreamPipeReaderOptions _reading = new(bufferSize: BufferBytes, minimumReadSize: BufferBytes / 16, leaveOpen: true);
    private static readonly StreamPipeWriterOptions _writing = new(minimumBufferSize: BufferBytes, leaveOpen: true);

    private readonly LinkSettings _settings;
    private readonly ILoggingAdapter _log;
    private readonly SparseLog _strangers;
    private readonly LinkTls? _tls;
    private readonly HandshakeGate _gate;

    // Each with its place in the gate, if it came in.
    private readonly ConcurrentDictionary<Socket, IDisposable?> _open = [];
    private int _threads;
    private TcpLinkListener? _listener;
    private int _isOver;

    /// <exception cref="Settings.SettingsException">The files for TLS cannot be used.</exception>
    public TcpLinks(LinkSettings settings, ILoggingAdapter log)
    {
        (_settings, _log, _strangers) = (settings, log, new SparseLog(log));
        _gate = new HandshakeGate("links", new SparseLog(log));
        if (settings.Tls is { } tls)
        {
            Certificates = new CertificateFiles(tls, log);
            _tls = new LinkTls(Certificates, tls.ChecksHostNames) { Mode = tls.Mode };
        }
    }

    public CertificateFiles? Certificates { get; }

    public string? Address { get; private set; }

    /// <remarks>By the rule that this node's own port follows, unless its settings name one. Whoever listens elsewhere is found through Akka.Remote.</remarks>
    public string? AddressOf(string node)
    {
        if (_settings is not { IsPortFixed: false, PublicPort: null, Port: > 0 })
        {
            return null;
        }

        var colon = node.LastIndexOf(':');
        return $"{node[..colon]}:{LinkSettings.DefaultPort(int.Parse(node.AsSpan(colon + 1), CultureInfo.InvariantCulture))}";
    }

    /// <summary>At a time; another one that comes in is closed at once. A cluster's nodes hold one or two each.</summary>
    public int ConnectionsMax { get; init; } = 1_024;

    /// <summary>Connections that may have a thread that waits for them (<see cref="WaitingStream"/>). The others are
    /// read on the pool.</summary>
    public int ThreadsMax { get; init; } = 64;

    /// <summary>For a connection to be made or accepted, TLS included.</summary>
    public TimeSpan ConnectTimeMax { get; init; } = ConnectTime;

    public void Listen(Action<LinkPipe> accept)
    {
        _listener = TcpLinkListener.Start(_settings, _log, socket => Take(socket, accept));
        Address = new LinkAddress(_settings.PublicHost, _settings.PublicPort ?? _listener.Port).ToString();
    }

    public async Task<LinkPipe> ConnectAsync(string address, CancellationToken cancellation)
    {
        var to = LinkAddress.Parse(address);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ConnectTimeMax);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(to.Host, to.Port, limit.Token).ConfigureAwait(false);
            var stream = new SendingStream(Open(socket));
            Stream outer = _tls is { IsDialled: true }
                ? await _tls.ConnectAsync(stream, to.Host, limit.Token).ConfigureAwait(false)
                : stream;
            return Carry(stream, outer, address);
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException or OperationCanceledException or ObjectDisposedException)
        {
            End(socket);
            cancellation.ThrowIfCancellationRequested();
            throw NoLink(address, failure);
        }
    }

    /// <summary>Ends the listener and all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isOver, 1) == 0 && _listener is not null)
        {
            await _listener.DisposeAsync().ConfigureAwait(false);
        }

        foreach (var socket in _open.Keys)
        {
            End(socket);
        }
    }

    private LinkException NoLink(string address, Exception failure)
    {
        if (failure is SocketException or OperationCanceledException)
        {
            var cause = failure is SocketException
                ? failure.Message
                : $"no answer within {ConnectTimeMax.TotalSeconds:0} s";
            return new LinkException(
                $"Cannot connect to a node at {address}: {cause}. If that node is running, open the port in the "
                + $"firewall, or set public-host and public-port in its {LinkSettings.Section}.",
                failure);
        }

        return new LinkException(
            _tls is not { IsDialled: true }
                ? $"The connection to the node at {address} closed immediately: {failure.Message}"
                : $"The TLS handshake with the node at {address} failed: {failure.Message}. "
                    + $"Set {TlsSettings.Section} on all nodes, with certificates from the same authority.",
            failure);
    }

    private void Take(Socket socket, Action<LinkPipe> accept)
    {
        var peer = $"{socket.RemoteEndPoint}";
        if (_open.Count >= ConnectionsMax)
        {
            _strangers.Warning(
                $"Closed a connection from {peer}, because the limit of {ConnectionsMax} connections between nodes is "
                + "reached. Only nodes should be able to reach this port.");
            socket.Dispose();
            return;
        }

        Open(socket);
        _open.TryUpdate(socket, _gate.Enter(socket.RemoteEndPoint, () => End(socket)), null);
        var stream = new WaitingStream(socket);
        if (_tls is not null)
        {
            _ = SecureAsync(_tls, stream, peer, accept);
        }
        else
        {
            accept(Carry(stream, stream, peer));
        }
    }

    /// <summary>Never fails: nobody waits for it.</summary>
    private async Task SecureAsync(LinkTls tls, WaitingStream stream, string peer, Action<LinkPipe> accept)
    {
        try
        {
            using var limit = new CancellationTokenSource(ConnectTimeMax);
            Stream outer = await tls.AppliesToAsync(stream.Socket, limit.Token).ConfigureAwait(false)
                ? await tls.AcceptAsync(stream, limit.Token).ConfigureAwait(false)
                : stream;
            accept(Carry(stream, outer, peer));
        }
        catch (Exception failure)
        {
            End(stream.Socket);
            if (Volatile.Read(ref _isOver) == 0)
            {
                var cause = failure is OperationCanceledException
                    ? $"it did not complete the TLS handshake within {ConnectTimeMax.TotalSeconds:0} s"
                    : failure.Message;
                _strangers.Warning($"Rejected a connection from {peer} on the link port: {cause}");
            }
        }
    }

    private Socket Open(Socket socket)
    {
        LinkSocket.Prepare(socket);
        _open[socket] = null;
        if (Volatile.Read(ref _isOver) != 0)
        {
            End(socket);
        }

        return socket;
    }

    private void Admit(Socket socket) => _open.GetValueOrDefault(socket)?.Dispose();

    /// <summary>Only the socket is disposed at the end, which any thread may do while others read and write: their
    /// buffers stay whole.</summary>
    /// <param name="outer">The stream itself, or the TLS stream around it.</param>
    private LinkPipe Carry(WaitingStream stream, Stream outer, string peer)
    {
        var socket = stream.Socket;
        return new LinkPipe(PipesOf(outer), peer, Over) { TryWaitOnReader = TryWait, Admit = () => Admit(socket) };

        bool TryWait()
        {
            stream.Waits = Interlocked.Increment(ref _threads) <= ThreadsMax;
            if (!stream.Waits)
            {
                Interlocked.Decrement(ref _threads);
            }

            return stream.Waits;
        }

        void Over()
        {
            End(socket);
            if (stream.Waits)
            {
                Interlocked.Decrement(ref _threads);
            }
        }
    }

    private static Duplex PipesOf(Stream stream) => new(PipeReader.Create(stream, _reading), PipeWriter.Create(stream, _writing));

    private void End(Socket socket)
    {
        _open.TryRemove(socket, out var handshake);
        handshake?.Dispose();
        socket.Dispose();
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
