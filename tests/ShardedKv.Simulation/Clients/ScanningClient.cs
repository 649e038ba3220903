using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>The scans of one client. What each says of a key is a read of that key in the client's history, begun and ended with the scan.</summary>
internal sealed class ScanningClient(World world, SimulatedRegion region, int number)
{
    private const int Percent = 4;

    private readonly SeededRandom _random = world.Source($"scans {number}");
    private Key? _next;

    public bool WantsTo => _random.Chance(Percent);

    /// <param name="told">Of each key that the answer speaks of.</param>
    public void Ask(Action<IEnumerable<(KvRequest Request, KvReply Reply)>> told)
    {
        var keys = Enumerable.Range(0, world.Scenario.Load.Keys).Select(key => Key.FromText($"k{key}")).Append(SimulatedClient.Counter).ToArray();
        var scan = new Scan(_random.Chance(50) ? new KeyRange(SimulatedClient.Counter, null) : new KeyRange(_random.Pick(keys), null))
        {
            Limit = _random.Pick([1, 2, 1000]),
            Descending = _random.Chance(30),
            Content = _random.Pick([ScanContent.Values, ScanContent.Values, ScanContent.Keys, ScanContent.Count]),
            After = _random.Chance(70) ? _next : null,
        };
        var reads = keys.ToDictionary(key => key, key => world.History.Began(number, new Get(key)));
        world.Trace.Line($"c{number}", $"asks {MessageText.Of(scan)}");
        region.Accept(new ClientCall(new Call(number, scan, 0, world.Time.Now), reply => Answered(scan, reads, reply, told)), world.Scenario.Load.Deadline);
    }

    private void Answered(Scan scan, Dictionary<Key, Call> reads, KvReply reply, Action<IEnumerable<(KvRequest Request, KvReply Reply)>> told)
    {
        world.Trace.Line($"c{number}", $"{MessageText.Of(scan)} is answered {MessageText.Of(reply)}");
        var seen = reply is Scanned shown ? world.Checks.Scans.Returned(scan, reads.Keys, shown).ToDictionary(read => read.Key, read => read.Reply) : [];
        _next = (reply as Scanned)?.Next;
        foreach (var (key, read) in reads)
        {
            world.History.Ended(read, seen.GetValueOrDefault(key));
        }

        told(seen.Select(read => ((KvRequest)new Get(read.Key), read.Value)));
    }
}
