using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>Changes the reserved keys of Akka.Persistence by transactions, as its plugin does. The watchers check who
/// is told of that.</summary>
internal sealed class JournalClient(World world)
{
    private const int Partitions = 3;

    private readonly SeededRandom _random = world.Source("journal");
    private readonly Condition[] _heads = [.. Enumerable.Repeat(new IfAbsent(), Partitions)];
    private int _written;

    /// <summary>The keys whose changes only a watch that begins among them is told of.</summary>
    public static KeyRange Watchable { get; } = KeyRange.Prefix(KeyOf(PersistenceKeys.Watchable, ""));

    public void Begin()
    {
        if (!world.TakesLoad)
        {
            return;
        }

        var (partition, value) = (_random.Next(Partitions), Encoding.UTF8.GetBytes($"<journal.{++_written}>"));
        var tag = $"{{{partition}}}";
        var outbox = KeyOf(PersistenceKeys.Watchable, tag);
        var head = KeyBeside(outbox, PersistenceKeys.Watchable, $"{tag}h");
        var row = _random.Chance(25)
            ? KeyOf(PersistenceKeys.Stored, tag)
            : KeyBeside(outbox, PersistenceKeys.Stored, $"{tag}e");
        KvRequest announcement = _random.Chance(25) ? new Delete(outbox) : new Put(outbox, value);
        var request = new Transaction(
            [new Compare(head, _heads[partition])], [new Put(head, value), new Put(row, value), announcement], []);
        world.Trace.Line("journal", $"writes event {_written} to {tag}");
        var call = new ClientCall(new Call(0, request, 0, world.Time.Now), reply => Told(partition, value, reply));
        _random.Pick(world.Regions).Accept(call, world.Scenario.Load.Deadline);
    }

    private static Key KeyOf(byte kind, string rest) => Key.Of((byte[])[.. ReservedKeys.Prefix, kind, .. Encoding.UTF8.GetBytes(rest)]);

    /// <summary>Finds a key whose hash is close to another's, so that they share a shard without hash tags.</summary>
    private static Key KeyBeside(Key other, byte kind, string rest) => Enumerable.Range(0, int.MaxValue)
        .Select(attempt => KeyOf(kind, $"{rest}{attempt}"))
        .First(key => key.RoutingKey.Value >> 27 == other.RoutingKey.Value >> 27);

    private void Told(int partition, byte[] value, KvReply reply)
    {
        // After a write with an unknown outcome, the next one may meet a conflict. Some also expect a wrong head.
        _heads[partition] = reply switch
        {
            TransactionDone { Conflict: null } => _random.Chance(10) ? new IfAbsent() : new IfValue(value),
            TransactionDone => _heads[partition] is IfPresent ? new IfAbsent() : new IfPresent(),
            _ => _heads[partition],
        };
        world.Trace.Line("journal", $"is told {MessageText.Of(reply)}");
        world.Time.After(_random.UpTo(world.Scenario.Load.Think * 8), Begin);
    }
}
