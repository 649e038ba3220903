using ShardedKv.Raft;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Links;

/// <summary>One direction between two hosts. Like TCP it keeps the order, and what is sent while it is cut arrives
/// after the repair.</summary>
internal sealed class Wire(VirtualTime time, SeededRandom random, TimeSpan roundTrip)
{
    private static readonly TimeSpan RetransmissionMax = TimeSpan.FromSeconds(1);

    private readonly Queue<Action> _held = [];
    private TimeSpan _lastArrival;

    public TimeSpan RoundTrip => roundTrip;

    public bool IsCut { get; private set; }

    public void Send(Action arrived)
    {
        if (IsCut)
        {
            _held.Enqueue(arrived);
            return;
        }

        var arrival = time.Now + random.Between(roundTrip * 0.47, roundTrip / 2);
        _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        time.At(_lastArrival, arrived);
    }

    public void Cut(bool isCut)
    {
        IsCut = isCut;
        if (!isCut && _held.Count > 0 && _lastArrival < time.Now)
        {
            _lastArrival = time.Now + random.UpTo(RetransmissionMax);
        }

        while (!isCut && _held.TryDequeue(out var late))
        {
            Send(late);
        }
    }
}
