using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Checks;

namespace ShardedKv.Simulation.Failover;

/// <summary>One incarnation of an actor that trusts that it is the only one. It reads a log once, and then appends to
/// it without any condition. Each entry says how long the log was when its writer read it.</summary>
internal sealed class SimulatedSingleton(World world, SimulatedMember member)
{
    public static readonly Key Log = Key.FromText("singleton");

    // Like an Akka shard with the membership lease, it starts after a renewal that was sent for it.
    private readonly long _renewal = member.Lease.Sent + 1;
    private readonly string _name = $"{member.Name}.{member.Lease.Sent}";
    private int? _length;
    private bool _isWaiting;

    /// <summary>When a write of it was last acknowledged.</summary>
    public TimeSpan? WroteAt { get; private set; }

    /// <exception cref="PropertyViolation">An incarnation has written after a newer one had read.</exception>
    public static void Check(ReadOnlySpan<byte> log)
    {
        var (at, previous) = (0, "");
        foreach (var entry in Encoding.ASCII.GetString(log).Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            if (entry != previous && !entry.EndsWith($"@{at}", StringComparison.Ordinal))
            {
                throw new PropertyViolation(Property.Failover, $"{entry} is at {at} of the log, after {previous}: two incarnations wrote");
            }

            (at, previous) = (at + entry.Length + 1, entry);
        }
    }

    public void Tick()
    {
        if (!_isWaiting && member.Lease.Granted >= _renewal)
        {
            _isWaiting = true;
            member.Ask(_length is null ? new Get(Log) : new Append(Log, Encoding.ASCII.GetBytes($"{_name}@{_length};")), Answered);
        }
    }

    private void Answered(KvReply reply)
    {
        _isWaiting = false;
        _length ??= reply switch { Found found => found.Value.Length, NotFound => 0, _ => null };
        WroteAt = reply is Done ? world.Time.Now : WroteAt;
    }
}
