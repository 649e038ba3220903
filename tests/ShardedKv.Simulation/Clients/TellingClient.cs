using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>An actor that sends runs of requests for two counters without waiting for the replies. Each reply must be
/// the one that a store gives if it applies the requests one after the other.</summary>
internal sealed class TellingClient(World world, MixedProfile profile, SeededRandom random)
{
    private const int Runs = 3;
    private const int RequestsMax = 30;

    private int _runs;

    public bool IsDone { get; private set; }

    public void Begin()
    {
        if (_runs++ == Runs || world.Time.Now >= world.FaultsEndAt)
        {
            IsDone = true;
            return;
        }

        // A write with an unknown outcome can be applied at any later time, so each run has keys of its own.
        var (prefix, region) = ($"told/{_runs}/", random.Pick(world.Regions));
        KvRequest[] requests = [.. Enumerable.Range(0, 2 + random.Next(RequestsMax)).Select(at => Draw(prefix, at))];
        var replies = new KvReply?[requests.Length];
        var delay = TimeSpan.Zero;
        foreach (var (place, request) in requests.Index())
        {
            delay += random.Chance(70) ? TimeSpan.FromTicks(1) : profile.Pace;
            var deadline = random.Chance(4) ? profile.Pace * (1 + random.Next(6)) : world.Scenario.Load.Deadline;
            world.Time.After(delay, () => region.Tell(
                this, new ClientCall(new Call(0, request, 0, world.Time.Now), reply => Told(place, reply)), deadline));
        }

        void Told(int place, KvReply reply)
        {
            world.Trace.Line("told", $"#{place} {MessageText.Of(requests[place])}: {MessageText.Of(reply)}");
            replies[place] = reply;
            if (!replies.Contains(null))
            {
                Judge(requests, replies!);
                world.Time.After(profile.ThinkMax, Begin);
            }
        }
    }

    private static void Judge(KvRequest[] requests, KvReply[] replies)
    {
        var counters = new SortedDictionary<Key, long>();
        foreach (var (place, (request, reply)) in requests.Zip(replies).Index())
        {
            if (reply is OutcomeUnknown)
            {
                return;
            }

            var didNothing = reply.MaySendAgain || reply is Rejected;
            if (!didNothing && Apply(request, counters) is var expected && expected != Shown(reply))
            {
                throw new PropertyViolation(
                    Property.SenderOrder, $"request #{place}, {request}, is answered {reply} instead of '{expected}'");
            }
        }
    }

    /// <returns>What <see cref="Shown"/> must say of the reply.</returns>
    private static string Apply(KvRequest request, SortedDictionary<Key, long> counters)
    {
        switch (request)
        {
            case Increment increment:
                return $"{counters[request.Key] = counters.GetValueOrDefault(request.Key) + increment.By}";
            case Put put:
                counters[put.Key] = long.Parse(put.Value.Span, CultureInfo.InvariantCulture);
                return "done";
            case Transaction transaction:
                return string.Join(' ', transaction.Then.Select(operation => Apply(operation, counters)));
            case Scan:
                return string.Join(' ', counters.Values);
            case DeleteRange:
                var count = counters.Count;
                counters.Clear();
                return $"{count}";
            default:
                return counters.TryGetValue(request.Key, out var value) ? $"{value}" : "absent";
        }
    }

    private static string Shown(KvReply reply) => reply switch
    {
        Counted counted => $"{counted.Value}",
        Done => "done",
        TransactionDone done => string.Join(' ', done.Replies.Select(Shown)),
        Scanned scanned => string.Join(' ', scanned.Rows.Select(row => Encoding.UTF8.GetString(row.Value.Span))),
        RangeDeleted deleted => $"{deleted.Count}",
        Found found => Encoding.UTF8.GetString(found.Value.Span),
        NotFound => "absent",
        _ => $"{reply}",
    };

    private KvRequest Draw(string prefix, int place)
    {
        var (first, second) = (Key.FromText($"{prefix}a"), Key.FromText($"{prefix}b"));
        var key = random.Chance(80) ? first : second;
        return random.Next(100) switch
        {
            < 55 => new Increment(key),
            < 67 => new Put(key, Encoding.UTF8.GetBytes($"{place * 100}")),
            < 82 => new Get(key),
            < 87 => new Increment(key) { Id = RequestId.FromText($"{prefix}{place}") },
            < 94 => new Transaction([], [new Increment(first), new Increment(second)], []),
            < 98 => new Scan(KeyRange.Prefix(prefix)),
            _ => new DeleteRange(KeyRange.Prefix(prefix)),
        };
    }
}
