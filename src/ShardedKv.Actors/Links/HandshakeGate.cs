using System.Net;

namespace ShardedKv.Actors.Links;

/// <summary>
/// Bounds the incoming connections of one port that have not finished their handshake, in number and in time, so that
/// strangers cannot use up the process's file descriptors. Any thread may call.
/// </summary>
/// <remarks>
/// At the limit the oldest connection of the busiest address is closed. Refusing the newest instead would let a few
/// idle connections lock all real nodes out.
/// </remarks>
/// <param name="port">What log lines call the port.</param>
internal sealed class HandshakeGate(string port, SparseLog log, TimeProvider? clock = null)
{
    public const int HandshakesMax = 64;

    public static readonly TimeSpan HandshakeTimeMax = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _clock = clock ?? TimeProvider.System;
    private readonly Lock _lock = new();

    // The oldest comes first.
    private readonly List<Handshake> _pending = [];

    /// <summary>How many handshakes may be unfinished.</summary>
    public int Limit { get; init; } = HandshakesMax;

    /// <summary>The last sentence of each log line.</summary>
    public string Advice { get; init; } = "Only nodes should be able to reach this port.";

    /// <param name="close">Closes the connection. It is called at most once, from any thread.</param>
    /// <returns>To be disposed when the handshake has finished or the connection has ended.</returns>
    public IDisposable Enter(EndPoint? from, Action close)
    {
        var handshake = new Handshake(this, (from as IPEndPoint)?.Address ?? IPAddress.None, close);
        Handshake? surplus = null;
        lock (_lock)
        {
            _pending.Add(handshake);
            handshake.Timer =
                _clock.CreateTimer(_ => Expire(handshake), null, HandshakeTimeMax, Timeout.InfiniteTimeSpan);
            if (_pending.Count > Limit)
            {
                var busiest = _pending.CountBy(other => other.Source).MaxBy(source => source.Value).Key;
                surplus = _pending.First(other => other.Source.Equals(busiest));
                Remove(surplus);
            }
        }

        if (surplus is not null)
        {
            Close(surplus, $"more than {Limit} connections were waiting to finish their handshake");
        }

        return handshake;
    }

    private void Expire(Handshake handshake)
    {
        if (Remove(handshake))
        {
            Close(handshake, $"it did not finish its handshake within {HandshakeTimeMax.TotalSeconds:0} s");
        }
    }

    private void Close(Handshake handshake, string reason)
    {
        log.Warning($"A connection from {handshake.Source} to the {port} port was closed: {reason}. {Advice}".Trim());
        handshake.Close();
    }

    private bool Remove(Handshake handshake)
    {
        lock (_lock)
        {
            handshake.Timer?.Dispose();
            return _pending.Remove(handshake);
        }
    }

    private sealed class Handshake(HandshakeGate gate, IPAddress source, Action close) : IDisposable
    {
        public IPAddress Source => source;

        public Action Close => close;

        public ITimer? Timer { get; set; }

        public void Dispose() => gate.Remove(this);
    }
}
