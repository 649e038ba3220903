using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using ShardedKv.Actors.Memory;

namespace ShardedKv.Node.Admission;

/// <summary>An open connection of a stand-alone node, with its place in the table and its memory.</summary>
internal sealed class ClientConnection : ITrackedConnection, IDisposable
{
    /// <summary>The server holds a request's head as bytes and as strings.</summary>
    private const int HeadCostFactor = 3;

    /// <summary>A watcher that takes nothing of what is sent to it for so long is disconnected.</summary>
    private const int UnacknowledgedMillisecondsMax = 30_000;

    /// <summary>A lock's holder keeps its connection this much longer between requests. On an overloaded node a new
    /// connection can wait for seconds, which a short lock does not have.</summary>
    private const int HolderIdleMilliseconds = 15_000;

    private static readonly TimeSpan VanishedCheck = TimeSpan.FromSeconds(1);

    private readonly ConnectionContext _connection;
    private readonly ClientLimits _limits;
    private readonly ConnectionTable _table;
    private readonly MemoryLease _head;
    private ClientPace? _request;
    private long _idleSince = Environment.TickCount64;
    private int _isClosing;
    private bool _isHolder;
    private Timer? _vanishedCheck;

    public ClientConnection(ConnectionContext connection, ClientLimits limits)
    {
        (_connection, _limits, _table) = (connection, limits, limits.Connections!);
        _head = new MemoryLease(limits.Memory);
        limits.Memory.Take(MemoryUse.Connections, ClientLimits.ConnectionBytes);
        _table.Add(this);
    }

    public bool IsSpare { get; set; }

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

    private ClientPace? Request => Volatile.Read(ref _request);

    private Socket? Socket => _connection.Features.Get<IConnectionSocketFeature>()?.Socket;

    public long WastedFor(long now) => Request?.LagAt(now) ?? now - Volatile.Read(ref _idleSince);

    /// <inheritdoc cref="ConnectionTable.TryServe" path="/returns"/>
    public bool TryBegin(ClientPace request)
    {
        // Either Close sees this request, or this sees that the connection is closing. So no request is carried out
        // after its client was told that the connection was closed while idle.
        Interlocked.Exchange(ref _request, request);
        if (Volatile.Read(ref _isClosing) != 0)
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
    public void NoteLockHolder() => _isHolder = _isHolder || (!IsSpare && _limits.TryAddHolder());

    public void End()
    {
        var grace = _isHolder && !IsSpare ? HolderIdleMilliseconds : 0;
        Volatile.Write(ref _idleSince, Environment.TickCount64 + grace);
        Volatile.Write(ref _request, null);
        _head.Release();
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
                _vanishedCheck ??= new Timer(_ => CloseIfVanished(), null, VanishedCheck, VanishedCheck);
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
            Abort("The node needs the connection for another client.");
        }
    }

    /// <summary>Closes the connection after a refusal, once the client has had the chance to read it.</summary>
    public async Task CloseAfterRefusalAsync()
    {
        if (Socket is { } socket)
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
        _limits.Memory.Release(MemoryUse.Connections, ClientLimits.ConnectionBytes);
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
