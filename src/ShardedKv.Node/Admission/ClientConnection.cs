using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using ShardedKv.Engine.Admission;
using ShardedKv.Node.Framing;

namespace ShardedKv.Node.Admission;

/// <summary>An open connection of a stand-alone node, with its place in the table and its memory.</summary>
/// <remarks>With HTTP/1.1 it has one request at a time. With HTTP/2 several requests call it at once.</remarks>
internal sealed class ClientConnection : ITrackedConnection, IDisposable
{
    /// <summary>The server holds a request's head as bytes and as strings.</summary>
    private const int HeadCostFactor = 3;

    /// <summary>A watcher that takes nothing of what is sent to it for so long is disconnected.</summary>
    private const int UnacknowledgedMillisecondsMax = 30_000;

    /// <summary>A lock's holder keeps its connection this much longer between requests. On an overloaded node a new
    /// connection can wait for seconds, which a short lock does not have.</summary>
    private const int HolderIdleMilliseconds = 15_000;

    /// <summary>How long a spare HTTP/2 connection may go on with requests after it was asked to end.</summary>
    private const int GoingAwayMillisecondsMax = 15_000;

    private static readonly TimeSpan VanishedCheck = TimeSpan.FromSeconds(1);

    /// <summary>How long an idle HTTP/2 connection that has lost its place gets to end in order.</summary>
    private static readonly TimeSpan OrderlyEndMax = TimeSpan.FromMilliseconds(250);

    private readonly ConnectionContext _connection;
    private readonly ClientLimits _limits;
    private readonly ConnectionTable _table;
    private readonly MemoryLease _head;
    private readonly Lock _lock = new();
    private volatile ConnectionStreams? _streams;
    private GoAwayWriter? _output;
    private ClientPace? _request;
    private long _overdueAt = long.MaxValue;
    private long _idleSince = Environment.TickCount64;
    private int _isClosing;
    private bool _isHolder;
    private Timer? _vanishedCheck;

    public ClientConnection(ConnectionContext connection, ClientLimits limits)
    {
        (_connection, _limits, _table) = (connection, limits, limits.Connections!);
        _head = new MemoryLease(limits.Memory);
        limits.Memory.Take(MemoryUse.Connections, limits.BytesPerConnection);
        _table.Add(this);
    }

    public bool IsSpare { get; set; }

    /// <summary>Whether the connection is being closed, and must carry out no further request.</summary>
    public bool IsClosing => Volatile.Read(ref _isClosing) != 0;

    /// <summary>Whether the connection speaks HTTP/2.</summary>
    public bool IsMultiplexed => _streams is not null;

    /// <summary>What the head of a request can cost, if that is more than any connection is charged.</summary>
    public long HeadCost => _head.Bytes;

    public bool IsWorking => Request is { IsWaiting: false };

    /// <summary>The server has taken all that has arrived, and waits for more.</summary>
    public bool IsReading { get; set; }

    public bool HasUnreadRequest
    {
        get
        {
            try
            {
                return Request is null && (!IsReading || Socket?.Available > 0);
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    private ClientPace? Request => _streams?.Fastest(Environment.TickCount64) ?? Volatile.Read(ref _request);

    private Socket? Socket => _connection.Features.Get<IConnectionSocketFeature>()?.Socket;

    private IConnectionLifetimeNotificationFeature? Lifetime =>
        _connection.Features.Get<IConnectionLifetimeNotificationFeature>();

    public long WastedFor(long now)
    {
        var wasted = Request?.LagAt(now) ?? now - Volatile.Read(ref _idleSince);
        return IsSpare ? Math.Max(wasted, now - Volatile.Read(ref _overdueAt)) : wasted;
    }

    /// <summary>The client could send no request during its TLS handshake, so it is idle only from now on.</summary>
    public void FinishHandshake(bool isMultiplexed)
    {
        _streams = isMultiplexed ? new ConnectionStreams() : null;
        Volatile.Write(ref _idleSince, Environment.TickCount64);
    }

    /// <returns>What the server writes to instead of <paramref name="output"/>.</returns>
    public PipeWriter WrapOutput(PipeWriter output) =>
        IsMultiplexed ? _output = new GoAwayWriter(output, Lifetime?.ConnectionClosedRequested ?? default) : output;

    /// <inheritdoc cref="ConnectionTable.TryServe" path="/returns"/>
    /// <param name="isAlone">Whether the connection has no other request.</param>
    public bool TryBegin(ClientPace request, out bool isAlone)
    {
        // Either Close sees this request, or this sees that the connection is closing. So no request is carried out
        // after its client was told that the connection was closed while idle.
        isAlone = _streams?.Add(request) ?? true;
        if (!IsMultiplexed)
        {
            Interlocked.Exchange(ref _request, request);
        }

        if (IsClosing)
        {
            return false;
        }

        if (!IsSpare)
        {
            return true;
        }

        var mayServe = _table.TryServe(this, Environment.TickCount64, out var victim);
        victim?.Close();
        return mayServe;
    }

    /// <summary>The client has just acquired or renewed a lock.</summary>
    public void NoteLockHolder()
    {
        lock (_lock)
        {
            _isHolder = _isHolder || (!IsSpare && _limits.TryAddHolder());
        }
    }

    public void End(ClientPace request)
    {
        var grace = _isHolder && !IsSpare ? HolderIdleMilliseconds : 0;
        Volatile.Write(ref _idleSince, Environment.TickCount64 + grace);
        if (_streams is not { } streams)
        {
            Volatile.Write(ref _request, null);
            _head.Release();
            return;
        }

        streams.Remove(request);
        if (IsSpare || _limits.Leaving.IsCancellationRequested)
        {
            GoAway();
        }
    }

    /// <summary>So much of a request's head has arrived. A long one that there is no room for ends the connection,
    /// since a request cannot be answered before its head is read.</summary>
    public void HeadIs(long bytes)
    {
        var cost = HeadCostFactor * bytes;
        if (cost > Math.Max(MemoryCosts.Covered, _head.Bytes) && !_head.TryResize(MemoryUse.Arriving, cost)
            && !_head.TryResize(MemoryUse.Connections, cost))
        {
            Close();
        }
    }

    /// <summary>TCP would keep sending a stream's keep-alives to a client that is gone for a quarter of an hour.
    /// </summary>
    public void ExpectAcknowledgements()
    {
        const int tcp = 6, userTimeout = 18;
        try
        {
            if (OperatingSystem.IsLinux())
            {
                Socket?.SetRawSocketOption(tcp, userTimeout, BitConverter.GetBytes(UnacknowledgedMillisecondsMax));
                lock (_lock)
                {
                    _vanishedCheck ??= new Timer(_ => CloseIfVanished(), null, VanishedCheck, VanishedCheck);
                }
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }
    }

    public void Close()
    {
        if (Interlocked.Exchange(ref _isClosing, 1) == 0)
        {
            _limits.NoteDisconnect();
            _ = CloseAsync();
        }
    }

    /// <summary>Closes the connection after a refusal, once the client has had the chance to read it.</summary>
    /// <remarks>With HTTP/2, Kestrel resets the one stream instead, and the other requests go on.</remarks>
    public async Task CloseAfterRefusalAsync()
    {
        if (!IsMultiplexed && Socket is { } socket)
        {
            IsReading = true;
            await RefusedBody.DiscardAsync(socket).ConfigureAwait(false);
            Abort("The request was refused before its body was read.");
        }
    }

    public void Dispose()
    {
        _vanishedCheck?.Dispose();
        _table.Remove(this);
        if (_isHolder)
        {
            _limits.RemoveHolder();
        }

        _head.Release();
        _limits.Memory.Release(MemoryUse.Connections, _limits.BytesPerConnection);
    }

    private async Task CloseAsync()
    {
        if (IsMultiplexed && Request is null)
        {
            Lifetime?.RequestClose();
            await Task.Delay(OrderlyEndMax).ConfigureAwait(false);
        }

        Abort("The node needs the connection for another client.");
    }

    /// <summary>Sends HTTP/2's GOAWAY: the requests under way finish, and new ones use another connection.</summary>
    private void GoAway()
    {
        Interlocked.CompareExchange(ref _overdueAt, Environment.TickCount64 + GoingAwayMillisecondsMax, long.MaxValue);
        _output?.GoAway();
    }

    /// <summary>Kestrel aborts with a reset. Between requests an orderly close goes first, because that is what makes
    /// an HTTP client send its next request on a new connection instead of reporting an error.</summary>
    private void Abort(string reason)
    {
        try
        {
            if (Request is null)
            {
                Socket?.Shutdown(SocketShutdown.Send);
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }

        _connection.Abort(new ConnectionAbortedException(reason));
    }

    private void CloseIfVanished()
    {
        try
        {
            if (Socket is { } socket && VanishedPeer.IsAtOtherEndOf(socket))
            {
                Close();
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }
    }
}
