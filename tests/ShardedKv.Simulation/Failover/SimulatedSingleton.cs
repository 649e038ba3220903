using System.Text;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Entities;

namespace ShardedKv.Simulation.Failover;

/// <summary>One incarnation of an actor that trusts that it is the only one. It reads a log once, and then appends to
/// it without any condition. Each entry says how long the log was when its writer read it.</summary>
/// <remarks>In worlds with entities it also overwrites a snapshot without a fence, and reads it back.</remarks>
internal sealed class SimulatedSingleton(World world, SimulatedMember member)
{
    public static readonly Key Log = Key.FromText("singleton");

    private static readonly Entity Saved = new("singleton", Entity.PartitionOf(0));

    // Like an Akka shard with the membership lease, it starts after a renewal that was sent for it.
    private readonly long _renewal = member.Lease.Sent + 1;
    private readonly string _name = $"{member.Name}.{member.Lease.Sent}";
    private int? _length;
    private bool _isWaiting;
    private int _steps;

    /// <summary>When it first had the snapshot's recovery answered, in ticks. That is also its snapshots' content.
    /// </summary>
    private long? _recoveredAt;
    private long _firstSeen;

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
            member.Ask(NextRequest(), Answered);
        }
    }

    private KvRequest NextRequest() => (world.Scenario.HasEntities ? _steps++ % 3 : 0) switch
    {
        0 => _length is null ? new Get(Log) : new Append(Log, Encoding.ASCII.GetBytes($"{_name}@{_length};")),
        1 when _recoveredAt is { } name => new WriteEntities(
            Saved.Tip,
            new EntityBatch(0, 0, [new(EntityChange.Snapshot, Saved.Id, [new(1, Entity.ContentOf(name))])]).Encode()),
        _ => Saved.Recovery(wantsSnapshot: true),
    };

    private void Answered(KvReply reply)
    {
        _isWaiting = false;
        if (reply is EntityRecovered recovered)
        {
            var writer = EntityState.Decode(recovered.Encoded).Snapshot is { } row ? Entity.NameIn(row.Value) : 0;
            (_firstSeen, _recoveredAt) =
                _recoveredAt is null ? (writer, world.Time.Now.Ticks) : (_firstSeen, _recoveredAt);
            if (writer != _firstSeen && writer < _recoveredAt)
            {
                throw new PropertyViolation(
                    Property.Failover, $"an earlier incarnation has saved a snapshot after {_name} read");
            }
        }

        _length ??= reply switch { Found found => found.Value.Length, NotFound => 0, _ => null };
        WroteAt = reply is Done ? world.Time.Now : WroteAt;
    }
}
