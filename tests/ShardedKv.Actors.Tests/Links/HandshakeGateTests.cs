using System.Net;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.Tests.Links;

public sealed class HandshakeGateTests
{
    private readonly ManualTimers _timers = new();
    private readonly List<string> _closed = [];
    private readonly HandshakeGate _gate;

    public HandshakeGateTests() => _gate = new HandshakeGate("links", new SparseLog(new TestLog()), _timers);

    [Fact]
    public void At_the_limit_the_oldest_connection_of_the_busiest_address_is_closed()
    {
        Enter("127.0.0.2", "node");

        for (var made = 0; made < HandshakeGate.HandshakesMax + 1; made++)
        {
            Enter("127.0.0.3", $"flood {made}");
        }

        Assert.Equal(["flood 0", "flood 1"], _closed);
    }

    [Fact]
    public void Only_a_connection_that_has_not_finished_its_handshake_times_out()
    {
        Enter("127.0.0.2", "node").Dispose();
        Enter("127.0.0.2", "stalled");

        _timers.Due.ForEach(callback => callback(null));

        Assert.Equal(["stalled"], _closed);
    }

    private IDisposable Enter(string address, string name) =>
        _gate.Enter(new IPEndPoint(IPAddress.Parse(address), 1), () => _closed.Add(name));

    private sealed class ManualTimers : TimeProvider
    {
        public List<TimerCallback> Due { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Assert.Equal(HandshakeGate.HandshakeTimeMax, dueTime);
            Due.Add(callback);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
