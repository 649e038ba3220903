using System.Text;
using Akka.Actor;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Failover;

/// <summary>An entity or singleton that trusts that it is the only one. It reads a log once, and then appends to it
/// without any condition, so the log shows every write of an older incarnation that the store has accepted.</summary>
internal sealed class ProbeActor : ReceiveActor
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly string _incarnation = Guid.NewGuid().ToString("n")[..8];
    private readonly Dictionary<string, int> _lengthAtFirst = [];

    public ProbeActor(IKvStore store) => ReceiveAsync<string>(async log =>
    {
        var key = Key.FromText(log);
        if (!_lengthAtFirst.ContainsKey(log) && await store.AskAsync(new Get(key), Deadline) is (Found or NotFound) and var read)
        {
            _lengthAtFirst[log] = (read as Found)?.Value.Length ?? 0;
        }

        Sender.Tell(_lengthAtFirst.TryGetValue(log, out var length)
            && await store.AskAsync(new Append(key, Encoding.ASCII.GetBytes($"{_incarnation}@{length};")), Deadline) is Done);
    });

    /// <summary>Counts the times that an incarnation wrote after a newer one had read the log.</summary>
    public static int LateWritesIn(string log)
    {
        var (late, at, previous) = (0, 0, "");
        foreach (var entry in log.Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            late += entry != previous && !entry.EndsWith($"@{at}", StringComparison.Ordinal) ? 1 : 0;
            (at, previous) = (at + entry.Length + 1, entry);
        }

        return late;
    }
}
