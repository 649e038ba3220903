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

    private static readonly TimeSpan VanishedCheck = TimeSpan.FromSeconds(1);

    private readonly ConnectionContext _connection;
    private readonly ClientLimits _limits;
    private readonly ConnectionTable _table;
    private readonly MemoryLease _head;
    private volatile ClientPace? _request;
    private long _idleSince = Environment.TickCount64;
    private int _isClosing;
    private Timer? _vanishedCheck;

    public ClientConnection(ConnectionContext connection, ClientLimits limits)
    {
        (_connection, _limits, _table) = (connection, limits, limits.Connections!);
        _head = new MemoryLease(limits.Memory);
        limits.Memory.Take(MemoryUse.Connections, ClientLimits.ConnectionBytes);
        _table.Add(this);
    }

    public bool IsSpare { get; set; }

    public bool IsWorking => _request is { IsWaiting: false };

    /// <summary>The server has taken all that has arrived, and waits for more.</summary>
    public bool IsReading { get; set; }

    public bool HasUnreadRequest
    {
        get
        {
            try
            {
                return _request is null && (!IsReading || Socket?.Available > 0);
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    private Socket? Socket => _connection.Features.Get<IConnectionSocketFeature>()?.Socket;

    public long WastedFor(long now) => _request?.LagAt(now) ?? now - Volatile.Read(ref _idleSince);

    /// <inheritdoc cref="ConnectionTable.TryServe" path="/returns"/>
    public bool TryBegin(ClientPace request)
    {
        _request = request;
        if (!IsSpare)
        {
            return true;
        }

        var mayServe = _table.TryServe(this, Environment.TickCount64, out var victim);
        victim?.Close();
        return mayServe;
    }

    public void End()
    {
        Volatile.Write(ref _idleSince, Environment.TickCount64);
        _request = null;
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
            _connection.Abort(new ConnectionAbortedException("The node needs the connection for another client."));
        }
    }

    public void Dispose()
    {
        _vanishedCheck?.Dispose();
        _table.Remove(this);
        _head.Release();
        _limits.Memory.Release(MemoryUse.Connections, ClientLimits.ConnectionBytes);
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
