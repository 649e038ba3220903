using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>One client's requests for many keys. What each says of a key is a get or a put of that key in the client's history, begun and ended with the whole.</summary>
internal sealed class ManyKeysClient(World world, SimulatedRegion region, int number)
{
    private const int Percent = 5;

    private const int KeysMax = 8;

    /// <summary>How often one under an id is asked for again.</summary>
    private const int AgainMax = 3;

    /// <summary>Of those under an id whose outcome is known: their sender may have lost the answer.</summary>
    private const int AgainPercent = 30;

    private readonly SeededRandom _random = world.Source($"many keys {number}");
    private int _written;

    // As the client's other writes have them, in a session of their own.
    private short _sessions;
    private int _numbered;
    private int _answered;

    public bool WantsTo => _random.Chance(Percent);

    /// <param name="told">Of each key that was answered.</param>
    public void Ask(Action<IEnumerable<(KvRequest Request, KvReply Reply)>> told)
    {
        Key[] keys = [.. Enumerable.Range(0, 1 + _random.Next(KeysMax)).Select(_ => Key.FromText($"k{_random.Next(world.Scenario.Load.Keys)}"))];
        Put[] puts = _random.Chance(50) ? [] : [.. keys.Select(key => new Put(key, Encoding.UTF8.GetBytes($"<{number}.many.{++_written}>")))];
        KvRequest whole = puts.Length == 0 ? new GetMany([.. keys]) : Identified(new PutMany([.. puts]));
        Call[] calls = [.. puts.Length == 0 ? keys.Select(key => world.History.Began(number, new Get(key))) : puts.Select(put => world.History.Began(number, put))];
        world.Trace.Line($"c{number}", $"asks {MessageText.Of(whole)}");
        Ask(whole, calls, region, new KvReply?[calls.Length], again: 0, told);
    }

    /// <summary>Half of the clients number their writes, too.</summary>
    private PutMany Identified(PutMany puts) => !_random.Chance(world.Scenario.Load.IdentifiedPercent) ? puts : puts with
    {
        Id = new RequestId(new Guid(number, 1, 0, BitConverter.GetBytes((long)_written))),
        Number = number % 2 == 0 ? null : new WriteNumber(new Guid(number, _sessions, 2, new byte[8]), ++_numbered, _answered),
    };

    /// <param name="before">At the place of each key, what is known of it: its outcome, or that this is open. Null: nothing was done yet.</param>
    private void Ask(KvRequest whole, Call[] calls, SimulatedRegion by, KvReply?[] before, int again, Action<IEnumerable<(KvRequest Request, KvReply Reply)>> told)
    {
        var call = new ClientCall(new Call(number, whole, 0, world.Time.Now), reply => Answered(whole, calls, reply, before, again, told))
        {
            Puts = whole.IsWrite
                ? calls.ToDictionary<Call, KvRequest>(put => put.Request, ReferenceEqualityComparer.Instance)
                : null,
        };
        by.Accept(call, world.Scenario.Load.Deadline);
    }

    private void Answered(KvRequest whole, Call[] calls, KvReply reply, KvReply?[] before, int again, Action<IEnumerable<(KvRequest Request, KvReply Reply)>> told)
    {
        world.Trace.Line($"c{number}", $"{MessageText.Of(whole)} is answered {MessageText.Of(reply)}");
        var seen = (reply as ManyAnswered)?.Seen ?? SessionToken.Empty;
        var each = calls.Select((call, place) => Marked(call.Key, reply is ManyAnswered many ? many.Replies[place] : reply, seen)).ToArray();
        if (whole.IsWrite)
        {
            ManyKeysCheck.Repeated(calls, before, each);
            before = [.. each.Zip(before, Known)];
            var isOpen = before.Any(one => one is OutcomeUnknown);
            if (whole is KvWrite { Id: not null } && again < AgainMax && (isOpen || _random.Chance(AgainPercent)))
            {
                world.Trace.Line($"c{number}", $"asks {MessageText.Of(whole)} again");
                Ask(whole, calls, _random.Pick(world.Regions), before, again + 1, told);
                return;
            }

            _sessions += (short)(isOpen ? 1 : 0);
            _answered = _numbered;
            each = [.. each.Zip(before, (now, known) => known ?? now)];
            ManyKeysCheck.Returned(calls, each);
        }

        foreach (var (call, answer) in calls.Zip(each))
        {
            world.History.Ended(call, answer);
        }

        told(calls.Zip(each, (call, answer) => (call.Request, answer)));
    }

    /// <summary>That nothing was done now says nothing of before.</summary>
    private static KvReply? Known(KvReply now, KvReply? before) => before is { MaySendAgain: false } ? before
        : now is OutcomeUnknown ? before ?? now
        : now.MaySendAgain ? before
        : now;

    /// <summary>As if the key had been asked for alone.</summary>
    private KvReply Marked(Key key, KvReply reply, SessionToken seen)
    {
        var shard = world.Placements.Configuration.Find(key.RoutingKey)!.Shard;
        return reply is Found or NotFound or Done && seen.Of(shard) is { Value: > 0 } revision ? reply with { Mark = new ShardMark(shard, revision) } : reply;
    }
}
