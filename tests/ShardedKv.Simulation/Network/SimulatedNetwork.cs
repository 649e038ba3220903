using ShardedKv.Raft;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Network;

/// <summary>Carries packets between endpoints: nodes first, then regions, by number. Each packet is lost, late, repeated or overtaken by
/// the profile's chances; a link may be cut in one direction.</summary>
internal sealed class SimulatedNetwork(VirtualTime time, SeededRandom random, int endpoints, Action<int, Packet> deliver)
{
    private readonly bool[] _cut = new bool[endpoints * endpoints];
    private readonly TimeSpan[] _lastArrival = new TimeSpan[endpoints * endpoints];

    public int Endpoints => endpoints;

    public NetworkProfile Profile { get; set; } = NetworkProfile.Calm;

    /// <summary>Not null: it takes every packet with its two endpoints, and profile and cuts do not apply.</summary>
    public Action<int, int, Packet>? Carrier { get; set; }

    /// <summary>Says which further links are cut. <see cref="Heal"/> does not repair those.</summary>
    public Func<int, int, bool>? Separates { get; set; }

    public long Sent { get; private set; }

    /// <param name="chances">Not null for a packet that must not change the fate of any other.</param>
    public void Send(int from, int to, Packet packet, SeededRandom? chances = null)
    {
        Sent += chances is null ? 1 : 0;
        if (Carrier is not null)
        {
            Carrier(from, to, packet);
            return;
        }

        chances ??= random;
        if (IsCut(from, to) || chances.Chance(Profile.LossPercent))
        {
            return;
        }

        Carry(from, to, packet, chances);
        if (chances.Chance(Profile.DuplicatePercent))
        {
            Carry(from, to, packet, chances);
        }
    }

    public bool IsCut(int from, int to) => _cut[(from * endpoints) + to] || Separates?.Invoke(from, to) == true;

    /// <summary>Also what is on its way does not arrive.</summary>
    public void Cut(int from, int to, bool isCut) => _cut[(from * endpoints) + to] = isCut && from != to;

    public void Heal() => Array.Clear(_cut);

    private void Carry(int from, int to, Packet packet, SeededRandom chances)
    {
        var arrival = time.Now + (chances.Chance(Profile.LatePercent)
            ? chances.UpTo(Profile.LateMax)
            : chances.Between(Profile.DelayMin, Profile.DelayMax));
        var link = (from * endpoints) + to;
        if (Profile.InOrder && chances == random)
        {
            arrival = arrival > _lastArrival[link] ? arrival : _lastArrival[link];
            _lastArrival[link] = arrival;
        }

        time.At(arrival, () =>
        {
            if (!IsCut(from, to))
            {
                deliver(to, packet);
            }
        });
    }
}
