using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Carries Akka.Remote over TCP, in the wire format of Akka's own transport, so both can be mixed.</summary>
/// <remarks>
/// Akka's transport shuts the actor system down when an outgoing TLS handshake fails, sends no intermediate
/// certificates, and accepts any number of connections. Here a failed handshake only fails its association.
/// Probing a peer before dialling it would not do: Akka.Remote also dials by itself, and a peer can change in between.
/// </remarks>
internal sealed class SocketTransport : Transport
{
    private const string PlainScheme = "tcp";
    private const string TlsScheme = "ssl.tcp";

    private readonly SocketSettings _settings;
    private readonly LinkTls? _tls;
    private readonly ILoggingAdapter _log;
    private readonly SparseLog _strangers;
    private readonly SparseLog _handshakes;
    private readonly HandshakeGate _gate;
    private readonly ConcurrentDictionary<SocketAssociation, byte> _open = new(ReferenceEqualityComparer.Instance);
    private readonly Lazy<Task> _listening;
    private readonly Dictionary<string, TaskCompletionSource<IAssociationEventListener>> _akkaByScheme = new()
    {
        [PlainScheme] = new(TaskCreationOptions.RunContinuationsAsynchronously),
        [TlsScheme] = new(TaskCreationOptions.RunContinuationsAsynchronously),
    };

    private Address _address = null!;
    private TcpLinkListener? _listener;
    private int _isOver;

    /// <param name="tls">Null: connections are not encrypted.</param>
    public SocketTransport(ActorSystem system, Config config, LinkTls? tls)
    {
        (System, Config, _tls) = (system, config, tls);
        _settings = new SocketSettings(config);
        _log = Logging.GetLogger(system.EventStream, nameof(SocketTransport));
        (_strangers, _handshakes) = (new SparseLog(_log), new SparseLog(_log));
        _gate = new HandshakeGate("remoting", new SparseLog(_log));
        _listening = new Lazy<Task>(BindAsync);
    }

    public override string SchemeIdentifier => _tls is { IsDialled: true } ? TlsScheme : PlainScheme;

    /// <summary>The scheme of the <see cref="SecondSchemeTransport"/>, if the actor system has one.</summary>
    public string SecondScheme => SchemeIdentifier == TlsScheme ? PlainScheme : TlsScheme;

    public override long MaximumPayloadBytes => _settings.FrameBytesMax;

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() =>
        ListenAsync(SchemeIdentifier);

    public override Task<AssociationHandle> Associate(Address remoteAddress) =>
        AssociateAsync(remoteAddress, SchemeIdentifier);

    public async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> ListenAsync(string scheme)
    {
        await _listening.Value.ConfigureAwait(false);
        return (_address.WithProtocol(scheme), _akkaByScheme[scheme]);
    }

    public async Task<AssociationHandle> AssociateAsync(Address remoteAddress, string scheme)
    {
        var tls = scheme == TlsScheme ? _tls : null;
        using var limit = new CancellationTokenSource(_settings.ConnectTimeMax);
        Socket? socket = null;
        try
        {
            var host = remoteAddress.Host!.Trim('[', ']');
            var addresses = await ResolveAsync(host, limit.Token).ConfigureAwait(false);
            socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync([.. addresses.Select(Dialled)], remoteAddress.Port!.Value, limit.Token)
                .ConfigureAwait(false);
            _settings.Apply(socket);
            Stream stream = new NetworkStream(socket);
            if (tls is not null)
            {
                stream = await tls.ConnectAsync(stream, host, limit.Token).ConfigureAwait(false);
            }

            var association = Open(socket, stream, scheme, remoteAddress, handshake: null);
            if (tls is not null)
            {
                _ = association.NudgeAsync();
            }

            return association;
        }
        catch (Exception failure)
        {
            socket?.Dispose();
            var reason = failure switch
            {
                OperationCanceledException => $"no answer within {_settings.ConnectTimeMax.TotalSeconds:0} s",
                SocketException => failure.Message,
                _ when tls is not null => $"the TLS handshake failed: {failure.Message}",
                _ => failure.Message,
            };
            var message = $"Cannot connect to {remoteAddress}: {reason}";
            if (failure is not (SocketException or OperationCanceledException))
            {
                _handshakes.Warning(message);
            }

            throw new InvalidAssociationException(message);
        }
    }

    public override async Task<bool> Shutdown()
    {
        if (Interlocked.Exchange(ref _isOver, 1) == 0 && _listener is not null)
        {
            await _listener.DisposeAsync().ConfigureAwait(false);
        }

        await Task.WhenAll(_open.Keys.Select(association => association.CloseAsync())).ConfigureAwait(false);
        return true;
    }

    /// <summary>A node that listens on all its addresses may also announce that, and is then on this machine.</summary>
    private static IPAddress Dialled(IPAddress address) =>
        address.Equals(IPAddress.Any) ? IPAddress.Loopback
        : address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
        : address;

    private static bool IsLinkLocal(IPAddress address) =>
        address.IsIPv6LinkLocal || address.GetAddressBytes() is [169, 254, _, _];

    private async Task BindAsync()
    {
        var addresses = await ResolveAsync(_settings.Host, CancellationToken.None).ConfigureAwait(false);
        var socket = TcpLinkListener.Bind(addresses[0], _settings.Port, _settings.Backlog);
        _address = AddressOf(_settings.PublicHost, _settings.PublicPort ?? ((IPEndPoint)socket.LocalEndPoint!).Port);
        _listener = TcpLinkListener.Start(socket, _log, accepted => _ = AcceptAsync(accepted));
    }

    /// <summary>Looks the name up anew each time. The first result is the one that Akka's transport takes.</summary>
    private async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return [address];
        }

        var found = await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false);
        return [.. found.OrderBy(one => one.AddressFamily != _settings.Family).ThenBy(IsLinkLocal)];
    }

    private Address AddressOf(string host, int port) => new(
        SchemeIdentifier,
        System.Name,
        IPAddress.TryParse(host, out var ip) && ip.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{ip}]" : host,
        port);

    /// <summary>Never fails: nobody waits for it.</summary>
    private async Task AcceptAsync(Socket socket)
    {
        IPEndPoint? peer = null;
        IDisposable? handshake = null;
        try
        {
            peer = (IPEndPoint)socket.RemoteEndPoint!;
            handshake = _gate.Enter(peer, socket.Dispose);
            _settings.Apply(socket);
            Stream stream = new NetworkStream(socket);
            var scheme = PlainScheme;
            if (_tls is not null && await _tls.AppliesToAsync(socket, CancellationToken.None).ConfigureAwait(false))
            {
                scheme = TlsScheme;
                stream = await _tls.AcceptAsync(stream, CancellationToken.None).ConfigureAwait(false);
            }

            var akka = await _akkaByScheme[scheme].Task.ConfigureAwait(false);
            var remote = AddressOf($"{peer.Address}", peer.Port).WithProtocol(scheme);
            var association = Open(socket, stream, scheme, remote, handshake);
            if (await association.HasFrameAsync().ConfigureAwait(false))
            {
                akka.Notify(new InboundAssociation(association));
            }
        }
        catch (Exception failure)
        {
            handshake?.Dispose();
            socket.Dispose();
            if (Volatile.Read(ref _isOver) == 0)
            {
                _strangers.Warning($"Rejected a connection from {peer} on the remoting port: {failure.Message}");
            }
        }
    }

    private SocketAssociation Open(Socket socket, Stream stream, string scheme, Address remote, IDisposable? handshake)
    {
        var local = _address.WithProtocol(scheme);
        var association = new SocketAssociation(local, remote, socket, stream, _settings, _strangers, handshake);
        _open[association] = 0;
        _ = association.Ended.ContinueWith(ended => _open.TryRemove(association, out _), TaskScheduler.Default);
        if (Volatile.Read(ref _isOver) != 0)
        {
            _ = association.CloseAsync();
        }

        return association;
    }
}
