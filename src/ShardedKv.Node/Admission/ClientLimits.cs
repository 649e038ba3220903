using System.Diagnostics.Metrics;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Metrics;

namespace ShardedKv.Node.Admission;

/// <summary>What the HTTP interface's clients share: memory, places for requests that wait, and the connections.
/// </summary>
internal sealed class ClientLimits : IDisposable
{
    /// <summary>What an open connection takes with its buffers and a small request.</summary>
    public const int ConnectionBytes = 32 * 1024;

    /// <summary>What TLS and HTTP/2 add to that. Much of it is OpenSSL's, outside the managed heap.</summary>
    public const int TlsBytes = 64 * 1024;

    /// <summary>So much of a body an application's Kestrel reads ahead, unless it is told otherwise.</summary>
    public const int HostReadAheadBytes = 1024 * 1024;

    private const int MemoryWaitersMin = 16;

    /// <summary>So many urgent requests are served at once although the node has no room for them.</summary>
    private const int UrgentMax = 128;

    /// <summary>The same on spare connections, of which a quarter must still be left to health checks.</summary>
    private const int UrgentOnSparesMax = ConnectionTable.SpareMax / 4;

    private readonly RequestInstruments? _requests;
    private readonly CancellationTokenSource _leaving = new();
    private int _longRequests;
    private int _memoryWaiters;
    private int _holders;
    private int _urgent;
    private int _urgentOnSpares;
    private long _streamBytes;
    private long _refused;
    private long _disconnected;

    /// <param name="connectionsMax">The setting of a stand-alone node; null in an application, which owns its
    /// connections.</param>
    public ClientLimits(NodeBudget? budget, int? connectionsMax, bool hasTls = false)
    {
        BytesPerConnection = ConnectionBytes + (hasTls ? TlsBytes : 0);
        Memory = (budget?.Memory ?? NodeMemory.Default()).Clients;
        _requests = budget?.Requests;
        Leaving = _leaving.Token;
        Slow = new SlowClients(Memory);
        Connections = connectionsMax is { } setting ? new ConnectionTable(Math.Min(setting, ConnectionsInMemory)) : null;
        if (Connections is { } table)
        {
            Memory.HasFewConnectionsLeft = () => table.Count >= table.Limit / 2;
        }

        if (budget is not null)
        {
            Publish(budget.Meter);
        }
    }

    public ClientMemory Memory { get; }

    public int BytesPerConnection { get; }

    /// <summary>Is cancelled when the node is about to stop, and wants its clients to turn to another one.</summary>
    public CancellationToken Leaving { get; }

    public SlowClients Slow { get; }

    public RefusalQueue Refusals { get; } = new();

    /// <summary>Null in an application.</summary>
    public ConnectionTable? Connections { get; }

    /// <summary>Watches and waits for a lock. They leave a quarter of the connections to other requests.</summary>
    public int LongRequestsMax => Math.Max(1, ConnectionsMax / 4 * 3);

    private int ConnectionsMax => Connections?.Limit ?? ConnectionsInMemory;

    private int ConnectionsInMemory => (int)Math.Min(int.MaxValue, Memory.BytesMax / 5 * 2 / BytesPerConnection);

    /// <summary>For the requests of HTTP/2 connections beyond the first of each. It leaves the connections' own two
    /// fifths free, because a connection is charged without asking.</summary>
    private long StreamBytesMax => Memory.BytesMax / 10 * 3;

    /// <summary>Each takes a connection, and in an application also what its server has read ahead.</summary>
    private long MemoryWaitersMax =>
        Math.Max(MemoryWaitersMin, Connections is null ? Memory.BytesMax / 4 / HostReadAheadBytes : ConnectionsMax / 8);

    public void Leave() => _leaving.Cancel();

    public bool TryBeginLongRequest() => TryCount(ref _longRequests, LongRequestsMax);

    public void EndLongRequest() => Interlocked.Decrement(ref _longRequests);

    public bool TryBeginStream(long bytes)
    {
        if (Interlocked.Add(ref _streamBytes, bytes) <= StreamBytesMax)
        {
            return true;
        }

        EndStream(bytes);
        return false;
    }

    public void EndStream(long bytes) => Interlocked.Add(ref _streamBytes, -bytes);

    public bool TryBeginMemoryWait() => TryCount(ref _memoryWaiters, MemoryWaitersMax);

    public void EndMemoryWait() => Interlocked.Decrement(ref _memoryWaiters);

    public bool TryBeginUrgent(bool isOnSpare) =>
        isOnSpare ? TryCount(ref _urgentOnSpares, UrgentOnSparesMax) : TryCount(ref _urgent, UrgentMax);

    public void EndUrgent(bool isOnSpare) => Interlocked.Decrement(ref isOnSpare ? ref _urgentOnSpares : ref _urgent);

    /// <summary>An eighth of the connections may stay idle for longer because their clients hold locks.</summary>
    public bool TryAddHolder() => TryCount(ref _holders, ConnectionsMax / 8);

    public void RemoveHolder() => Interlocked.Decrement(ref _holders);

    /// <summary>Counts a request that this interface, and not the store, has no room for.</summary>
    /// <returns><paramref name="hasSpace"/>.</returns>
    public bool Counted(bool hasSpace)
    {
        if (!hasSpace)
        {
            Interlocked.Increment(ref _refused);
            _requests?.Refused();
            Slow.NoteRefusal();
        }

        return hasSpace;
    }

    public void NoteDisconnect() => Interlocked.Increment(ref _disconnected);

    public void Dispose()
    {
        Slow.Dispose();
        _leaving.Dispose();
    }

    private static bool TryCount(ref int count, long max)
    {
        if (Interlocked.Increment(ref count) <= max)
        {
            return true;
        }

        Interlocked.Decrement(ref count);
        return false;
    }

    private void Publish(Meter meter)
    {
        var node = NodeMeter.TagOf(meter);
        meter.CreateObservableGauge(
            "shardedkv.http.long_requests", () => new Measurement<int>(Volatile.Read(ref _longRequests), node),
            "{request}", "Open watches and waits for a lock");
        meter.CreateObservableCounter(
            "shardedkv.http.refused", () => new Measurement<long>(Volatile.Read(ref _refused), node),
            "{request}", "HTTP requests that were refused for lack of memory or connections");
        meter.CreateObservableCounter(
            "shardedkv.http.disconnected", () => new Measurement<long>(Volatile.Read(ref _disconnected), node),
            "{connection}", "Idle or slow clients that were disconnected to make room for others");
        if (Connections is { } connections)
        {
            meter.CreateObservableGauge(
                "shardedkv.http.connections", () => new Measurement<int>(connections.Count, node),
                "{connection}", "Open HTTP connections");
            meter.CreateObservableGauge(
                "shardedkv.http.connections.limit", () => new Measurement<int>(connections.Limit, node),
                "{connection}", "HTTP connections that the setting, the memory and the file descriptors allow");
        }
    }
}

/// <summary>The memory of the node or client that the HTTP interface serves, and where it reports.</summary>
internal sealed record NodeBudget(NodeMemory Memory, Meter Meter, RequestInstruments Requests);
