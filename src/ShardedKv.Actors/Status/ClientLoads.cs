using System.Collections.Concurrent;
using System.Text.Json;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Status;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Status;

/// <summary>What a client node tells one of the nodes about its requests, which go straight to the replicas.</summary>
internal sealed record ClientLoad(LoadReport Load, HotKey[] Keys)
{
    public const int KeysMax = 32;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this);
}

/// <summary>The load of the client nodes that report to this node. Any thread.</summary>
internal sealed class ClientLoads(NodeClock clock)
{
    /// <summary>A client reports every second while it has requests, and may turn to another node.</summary>
    private const int KeptMilliseconds = 2_500;

    private static readonly JsonSerializerOptions Strict =
        new() { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    private readonly ConcurrentDictionary<NodeName, (ClientLoad Report, MonotonicTime At)> _clients = [];

    /// <summary>Null if no client has had requests lately.</summary>
    public LoadReport? Load =>
        Recent() is { Count: > 0 } recent ? LoadReport.Sum(recent.ConvertAll(one => one.Load)) : null;

    public IEnumerable<HotKey> Keys => Recent().SelectMany(one => one.Keys);

    /// <returns>False if the message cannot be read.</returns>
    public bool Take(PeerMessage message)
    {
        try
        {
            var report = JsonSerializer.Deserialize<ClientLoad>(message.Body.Span, Strict) ?? throw new JsonException();
            _clients[message.Peer] = (report, clock.Now);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Also forgets the clients that have stopped reporting.</summary>
    private List<ClientLoad> Recent()
    {
        var oldest = clock.Now.Milliseconds - KeptMilliseconds;
        foreach (var silent in _clients.Where(client => client.Value.At.Milliseconds < oldest))
        {
            _clients.TryRemove(silent);
        }

        return [.. _clients.Values.Select(client => client.Report)];
    }
}
