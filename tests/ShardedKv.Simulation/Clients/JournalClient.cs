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
    private int _written;

    /// <summary>The keys whose changes only a watch that begins among them is told of.</summary>
    public static KeyRange Watchable { get; } = KeyRange.Prefix(KeyOf(PersistenceKeys.Watchable, ""));

    public void Begin()
    {
        if (!world.TakesLoad)
        {
            return;
        }

        var (tag, value) = ($"{{{_random.Next(Partitions)}}}", Encoding.UTF8.GetBytes($"<journal.{++_written}>"));
        var outbox = KeyOf(PersistenceKeys.Watchable, tag);
        var request = new Transaction(
            [],
            [new Put(KeyOf(PersistenceKeys.Stored, tag), value), _random.Chance(25) ? new Delete(outbox) : new Put(outbox, value)],
            []);
        world.Trace.Line("journal", $"writes event {_written} to {tag}");
        _random.Pick(world.Regions).Accept(new ClientCall(new Call(0, request, 0, world.Time.Now), Told), world.Scenario.Load.Deadline);
    }

    private static Key KeyOf(byte kind, string rest) => Key.Of((byte[])[.. ReservedKeys.Prefix, kind, .. Encoding.UTF8.GetBytes(rest)]);

    private void Told(KvReply reply)
    {
        world.Trace.Line("journal", $"is told {MessageText.Of(reply)}");
        world.Time.After(_random.UpTo(world.Scenario.Load.Think * 8), Begin);
    }
}
